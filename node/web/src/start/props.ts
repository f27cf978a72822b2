// The properties that the fields of a strategy share with their groups.

import type { ComponentChildren } from "preact";
import type { Draft, Field } from "../draft";

/** The properties of the input for one field. */
export interface FieldProps {
  field: Field;
  text: string;
  set: (text: string) => void;
  /** Replaces the name of the field. */
  label?: string | undefined;
  /** Replaces the help of the field. */
  help?: string | undefined;
  unit?: string;
  /** Why a valid text is refused, by the node or because of another field. */
  rejected?: string | undefined;
  /** The script's value, if it applies in place of an empty text. */
  script?: string | undefined;
  /** Whether a price that is usually optional must be entered. */
  required?: boolean;
  /** Whether percentages below 1 are usual. */
  small?: boolean;
}

/** The properties of a group of fields for some of a strategy's parameters. */
export interface GroupProps {
  draft: Draft;
  set: (d: Draft) => void;
  /** All parameters of the strategy. */
  fields: Field[];
  /** Returns the input for a parameter. */
  input: (name: string, more: Partial<FieldProps>) => ComponentChildren;
}
