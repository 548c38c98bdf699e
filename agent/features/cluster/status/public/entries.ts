/** The problems as a person reads them: one entry for each cause, and one line for services that fare alike. Pure. */
import { type ListedProblem, namesOf, OBLIGATION_WORDS, unconfirmed, type Verdict } from './verdict.ts';

export interface Entry extends ListedProblem {
  /** The worst severity among the cause and its consequences. */
  readonly severity: ListedProblem['severity'];
  /**
   * The problems that follow from this cause, worst first. Their `next` is empty unless it offers more than removing
   * the cause.
   */
  readonly consequences: readonly ListedProblem[];
}

/**
 * Groups problems into one entry for each cause. `problems` must be the whole list, worst first. With `isFull`, each
 * service keeps its own line and next step.
 */
export function entriesOf(problems: readonly ListedProblem[], isFull = false): readonly Entry[] {
  const rootOf = (problem: ListedProblem): ListedProblem => problems[problem.cause ?? -1] ?? problem;
  const lineOf = (problem: ListedProblem): unknown => {
    const { code, summary } = problem;
    return isFull || summary === undefined ? problem : `${code} ${summary}`;
  };
  const families = Map.groupBy(problems, (problem) => lineOf(rootOf(problem)));
  return [...families.values()].flatMap((family) => {
    const roots = family.filter((problem) => rootOf(problem) === problem);
    const others = family.filter((problem) => !roots.includes(problem));
    const consequences = [...Map.groupBy(others, lineOf).values()]
      .flatMap(sharedLine)
      .map((line) => (isFull || offersChange(line) ? line : { ...line, next: '', remedies: [] }));
    return sharedLine(roots).map((root) => ({ ...root, severity: family[0]?.severity ?? root.severity, consequences }));
  });
}

/** Returns an entry's cause, followed by its consequences. */
export const linesOf = (entry: Entry): readonly ListedProblem[] => [entry, ...entry.consequences];

/**
 * Whether a short answer should mention a problem. It leaves out notices, except those that would make "all is well"
 * false.
 */
export function isWorthSaying({ severity, code }: Pick<ListedProblem, 'severity' | 'code'>): boolean {
  return severity !== 'notice' || ['OBLIGATION_PENDING', 'BACKUP_MISSING', 'VOLUME_LAGGING'].includes(code);
}

/**
 * Returns the problems for a short answer, followed by a notice for each unconfirmed obligation that has no problem
 * yet.
 */
export function withUnconfirmed({ problems, obligations }: Omit<Verdict, 'unchecked'>): readonly ListedProblem[] {
  if (problems.some(({ code }) => code === 'ISOLATED')) return problems;
  const said = problems.filter(isWorthSaying);
  const added = unconfirmed(obligations).flatMap(({ kind, subject, service }): ListedProblem[] => {
    const hasProblem = said.some((problem) =>
      service === null
        ? problem.service === undefined && problem.code.startsWith('OBLIGATION_')
        : problem.service === service,
    );
    if (hasProblem) return [];
    const summary = `not yet confirmed to be ${OBLIGATION_WORDS[kind]}`;
    const wording = { text: `${subject} is ${summary}`, next: '', ...(service !== null && { service, summary }) };
    return [{ code: 'OBLIGATION_PENDING', severity: 'notice', node: null, nodes: [], ...wording }];
  });
  // Each replica has its own obligation.
  return [...problems, ...new Map(added.map((each) => [each.text, each])).values()];
}

function offersChange({ remedies = [] }: ListedProblem): boolean {
  return remedies.some(({ effect }) => effect !== 'reads');
}

/**
 * Merges the same problem of several services into one line. If their next steps differ, the line has the first
 * service's; the second's appears once that is done.
 */
function sharedLine(alike: readonly ListedProblem[]): readonly ListedProblem[] {
  const [first, second] = alike;
  if (first === undefined || second === undefined) return alike;
  const names = namesOf([...new Set(alike.flatMap(({ service }) => service ?? []))]);
  const nodes = [...new Set(alike.flatMap((each) => each.nodes))];
  const place = nodes.length === 0 ? '' : ` (on ${namesOf(nodes)})`;
  const hasOneStep = alike.every(({ next }) => next === first.next);
  return [
    {
      ...first,
      service: undefined,
      nodes,
      text: `${names}${place}: ${first.summary ?? ''}`,
      next: hasOneStep ? first.next : `First ${first.service ?? ''}: ${first.next}`,
    },
  ];
}
