// The preferences that the browser keeps.

/** Returns a preference, or null if it is not set or the browser allows no storage for this page. */
export function stored(name: string): string | null {
  try {
    return localStorage.getItem(`hedgehog-${name}`);
  } catch {
    return null;
  }
}

export function store(name: string, value: string): void {
  try {
    localStorage.setItem(`hedgehog-${name}`, value);
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}
