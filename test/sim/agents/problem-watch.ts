/** Shows the simulator each list of problems that any agent computes, for `status` or for alerts. */

let onProblem: (problem) => void = () => undefined;

export function watchProblems(listener: typeof onProblem): void {
  onProblem = listener;
}

/** `bundle.ts` wraps the product's `locateProblems` in this. */
export const watched =
  (locateProblems) =>
  (...inputs) => {
    const located = locateProblems(...inputs);
    for (const { problem } of located) onProblem(problem);
    return located;
  };
