/** How a supervised process ended. */
export type Exit = { readonly container?: string | undefined } & (
  | { readonly kind: 'exited'; readonly code: number }
  | { readonly kind: 'killed'; readonly signal: string }
  | { readonly kind: 'out-of-memory' }
  | { readonly kind: 'not-started'; readonly reason: string }
);

export const exitCodeOf = (exit: Exit | undefined): number | undefined =>
  exit?.kind === 'exited' ? exit.code : undefined;

/** Describes how a process ended, such as "the command of container db exited with code 1". */
export function describeExit(exit: Exit | undefined): string {
  if (exit === undefined) return 'the command exited';
  const subject = exit.container === undefined ? 'the command' : `the command of container ${exit.container}`;
  switch (exit.kind) {
    case 'exited':
      return `${subject} exited with code ${String(exit.code)}`;
    case 'killed':
      return `${subject} was killed by signal ${exit.signal}`;
    case 'out-of-memory':
      return `${subject} ran out of memory`;
    case 'not-started':
      return `${subject} did not start: ${exit.reason}`;
  }
}
