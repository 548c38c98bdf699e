/** Shortens long answers for speech: a count and the exceptions first, and the rest in short pages. */
import { entriesOf, isWorthSaying, withUnconfirmed } from '#agent/features/cluster/status/public/entries.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Cell } from '#agent/platform/contract/vocabulary.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { listOf, type Messages } from './messages.ts';
import { inEnglish, type Part } from './reply.ts';

const NAMES_MAX = 4;
const PAGE_ITEMS = 3;

export interface Summary {
  readonly parts: readonly Part[];
  readonly pages: readonly (readonly Part[])[];
}

export function paginate(items: readonly Part[]): Part[][] {
  return Array.from({ length: Math.ceil(items.length / PAGE_ITEMS) }, (_, page) =>
    items.slice(page * PAGE_ITEMS, (page + 1) * PAGE_ITEMS),
  );
}

export function summarizeStatus(
  {
    nodes,
    self,
    unchecked,
    ...verdict
  }: Pick<StatusAnswer, 'nodes' | 'self' | 'problems' | 'unchecked' | 'obligations'>,
  messages: Messages,
): Summary {
  const members = nodes.length === 0 ? [self] : nodes;
  const serious = entriesOf(withUnconfirmed(verdict)).filter(isWorthSaying);
  const detailsOf = ({ name }: NodeView): Part[] =>
    unchecked.some(({ node }) => node === name)
      ? [messages.offline(name)]
      : serious.filter((problem) => problem.nodes.includes(name)).map(({ text }) => inEnglish(text));
  const exceptions = members.filter((node) => detailsOf(node).length > 0);
  const names = exceptions.map(({ name }) => name);
  const named =
    names.length > NAMES_MAX + 1 ? [...names.slice(0, NAMES_MAX), messages.others(names.length - NAMES_MAX)] : names;
  const others = serious.filter((problem) => problem.nodes.length === 0);
  return {
    parts: [
      names.length === 0
        ? messages.allFine(members.length)
        : messages.someNotFine(members.length - names.length, names.length, listOf(named, messages.and)),
      ...(others.length === 0 ? [] : [messages.problems(others.length)]),
    ],
    pages: paginate([
      ...exceptions.flatMap(detailsOf),
      ...[...others, ...serious.flatMap(({ consequences }) => consequences)].map(({ text }) => inEnglish(text)),
    ]),
  };
}

/** Returns a table row as text, such as "attic: used 41 %, free 2 GB". The first column names the row. */
export function rowText(row: Readonly<Record<string, Cell>>): string {
  const [[, subject] = [], ...cells] = Object.entries(row).filter(
    ([, value]) => value !== null && value !== '' && value !== '-',
  );
  return cells.length === 0
    ? String(subject ?? '')
    : `${subject}: ${cells.map(([heading, value]) => `${heading.toLowerCase()} ${value}`).join(', ')}`;
}
