// The WebSocket connection over which the node sends its state and events. It reconnects automatically.

import type { ClusterEvent, ClusterStatus, ClusterSymbol, LiveFrame, Status } from "./api.gen";
import { parseJSON } from "./json";

/** A LiveFrame, with the fields of its kind. */
export type Frame = LiveFrame &
  (
    | { kind: "cluster"; data: ClusterStatus }
    | { kind: "symbols"; data: ClusterSymbol[] | null }
    | { kind: "status"; data: Status }
    | { kind: "events"; data: ClusterEvent[] | null }
    | { kind: "message"; topic: string }
    | { kind: "watching"; data: string[] | null }
    | { kind: "dropped"; topic: string; count: number }
    | { kind: "beat"; time_us: number }
    | { kind: "error"; error: string }
  );

/** The part of the browser's WebSocket that Live uses. */
export interface Socket {
  onopen: (() => void) | null;
  onmessage: ((event: { data: unknown }) => void) | null;
  onclose: ((event: { code: number }) => void) | null;
  send(text: string): void;
  close(): void;
}

/** The environment of a Live: sockets, clock, random numbers and timers. Times are in milliseconds. */
export interface World {
  open(): Socket;
  now(): number;
  /** A number from 0 up to but not including 1. */
  random(): number;
  after(milliseconds: number, what: () => void): unknown;
  cancel(timer: unknown): void;
}

/** The close code that the node sends when the credentials of a connection are no longer valid. */
export const policyViolation = 1008;

/**
 * The time without a frame after which the connection is considered dead, in milliseconds. The node
 * sends a beat every second.
 */
export const silence = 4000;

const firstDelay = 250;
const maxDelay = 8000;

/**
 * Returns the delay in milliseconds before reconnection attempt n, counted from 0. It grows exponentially
 * up to a limit. random, from 0 up to but not including 1, adds jitter.
 */
export function pause(n: number, random: number): number {
  return Math.min(firstDelay * 2 ** n, maxDelay) * (0.75 + random / 2);
}

export type State =
  | { is: "connecting" }
  | { is: "live" }
  /** retryAt is null during a connection attempt. */
  | { is: "cut"; lastHeard: number | null; retryAt: number | null };

/** The callbacks of a Live. */
export interface Listener {
  state(s: State): void;
  frame(f: Frame): void;
  /**
   * Called if a connection closes before it is open, or closes with policyViolation. The credentials may
   * be invalid.
   */
  refused(): void;
}

/** Live keeps one socket open and tells the server which topics to send. */
export class Live {
  private socket: Socket | null = null;
  private opened = false;
  private stopped = true;
  private attempts = 0;
  private lastHeard: number | null = null;
  private timer: unknown = null;
  /** The topics that the server has confirmed. */
  private confirmed: ReadonlySet<string> = new Set();
  private readonly topics = new Map<string, Set<(data: unknown) => void>>();
  private readonly gaps = new Map<string, Set<() => void>>();

  constructor(
    private readonly world: World,
    private readonly listener: Listener,
  ) {}

  start(): void {
    if (!this.stopped) return;
    this.stopped = false;
    this.attempts = 0;
    this.listener.state({ is: "connecting" });
    this.connect();
  }

  stop(): void {
    this.stopped = true;
    this.cancelTimer();
    const opening = this.opened ? null : this.socket;
    if (!opening) return this.closeSocket();
    // Browsers log an error if a socket is closed while it is connecting.
    this.socket = null;
    opening.onmessage = opening.onclose = null;
    opening.onopen = () => opening.close();
  }

  /** Reconnects now instead of at the next attempt. Does nothing while connected, connecting or stopped. */
  retry(): void {
    if (this.stopped || this.socket) return;
    this.reconnect();
  }

  /**
   * Subscribes to a topic and returns a function that unsubscribes. message is called with the data of
   * each event. gap is called when events may have been missed: after the server has confirmed the
   * topic, also after a reconnect, and after the server has dropped events.
   */
  watch(topic: string, message: (data: unknown) => void, gap: () => void): () => void {
    const before = this.topics.size;
    include(this.topics, topic, message);
    include(this.gaps, topic, gap);
    if (this.topics.size !== before) this.sendTopics();
    return () => {
      const before = this.topics.size;
      exclude(this.topics, topic, message);
      exclude(this.gaps, topic, gap);
      if (this.topics.size !== before) this.sendTopics();
    };
  }

  private connect(): void {
    const socket = this.world.open();
    this.socket = socket;
    this.opened = false;
    socket.onopen = () => {
      this.opened = true;
      this.heard();
      this.attempts = 0;
      this.confirmed = new Set();
      this.listener.state({ is: "live" });
      this.sendTopics();
    };
    socket.onmessage = ({ data }) => {
      this.heard();
      if (typeof data === "string") this.receive(data);
    };
    socket.onclose = ({ code }) => this.closed(code);
    this.restartTimeout();
  }

  private receive(text: string): void {
    let frame: Frame;
    try {
      frame = parseJSON(text) as Frame;
    } catch {
      return; // not sent by a node
    }
    if (frame.kind === "message") {
      for (const message of this.topics.get(frame.topic) ?? []) message(frame.data);
    } else if (frame.kind === "dropped") {
      this.reportGap(frame.topic);
    } else if (frame.kind === "watching") {
      const before = this.confirmed;
      this.confirmed = new Set(frame.data ?? []);
      for (const topic of this.confirmed) if (!before.has(topic)) this.reportGap(topic);
    } else {
      this.listener.frame(frame);
    }
  }

  private reportGap(topic: string): void {
    for (const gap of this.gaps.get(topic) ?? []) gap();
  }

  private sendTopics(): void {
    if (this.socket && this.opened) this.socket.send(JSON.stringify({ watch: [...this.topics.keys()].sort() }));
  }

  private heard(): void {
    this.lastHeard = this.world.now();
    this.restartTimeout();
  }

  /** Restarts the timer that closes the connection if no frame arrives. */
  private restartTimeout(): void {
    this.cancelTimer();
    this.timer = this.world.after(silence, () => this.closed(0));
  }

  private closed(code: number): void {
    const never = !this.opened;
    this.closeSocket();
    this.cancelTimer();
    if (this.stopped) return;
    const wait = pause(this.attempts++, this.world.random());
    this.listener.state({ is: "cut", lastHeard: this.lastHeard, retryAt: this.world.now() + wait });
    this.timer = this.world.after(wait, () => this.reconnect());
    if (never || code === policyViolation) this.listener.refused();
  }

  private reconnect(): void {
    this.cancelTimer();
    this.listener.state({ is: "cut", lastHeard: this.lastHeard, retryAt: null });
    this.connect();
  }

  private closeSocket(): void {
    const socket = this.socket;
    this.socket = null;
    this.opened = false;
    if (!socket) return;
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }

  private cancelTimer(): void {
    if (this.timer !== null) this.world.cancel(this.timer);
    this.timer = null;
  }
}

function include<T>(sets: Map<string, Set<T>>, key: string, value: T): void {
  const set = sets.get(key);
  if (set) set.add(value);
  else sets.set(key, new Set([value]));
}

function exclude<T>(sets: Map<string, Set<T>>, key: string, value: T): void {
  const set = sets.get(key);
  set?.delete(value);
  if (set?.size === 0) sets.delete(key);
}
