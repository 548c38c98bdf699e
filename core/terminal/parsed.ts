/** The result of parsing user input: a value, or a message that says what was expected. */

/** The result of parsing user input. A problem is a sentence that can follow a colon. */
export type Parsed<Value> =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'problem'; readonly problem: string };

export function parsed<Value>(value: Value): Parsed<Value> {
  return { kind: 'value', value };
}

export function problem(text: string): Parsed<never> {
  return { kind: 'problem', problem: text };
}
