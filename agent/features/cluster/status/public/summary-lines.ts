/** The lines of `robonet status` about problems: each cause once, with its effects, the state of data and a step. Pure. */
import { counted } from '#agent/platform/contract/answers.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { printable } from '#core/terminal/table.ts';
import { type Entry, entriesOf } from './entries.ts';
import type { ListedProblem } from './verdict.ts';

/** How much is printed beside the causes. */
export interface Detail {
  /** `steps`: each consequence with its own next step. `texts`: each without one. `none`: no consequence. */
  readonly consequences: 'steps' | 'texts' | 'none';
  /** `steps`: each notice as a cause of its own. `texts`: all on one line. `count`: only their number. */
  readonly notices: 'steps' | 'texts' | 'count';
}

type Palette = Output['palette'];

const INDENT = ' '.repeat('critical '.length);

/** The notices that keep their own line and step, because a protection that the owner expects is off until then. */
const NOTICES_WITH_STEP = ['VOLUME_RESTART_NEEDED'];

export function problemLines(problems: readonly ListedProblem[], detail: Detail, paint: Palette): readonly string[] {
  const entries = withAlikeNoticesJoined(entriesOf(problems, detail.notices === 'steps'));
  // A notice that is the only problem has no line to share.
  const isShared = ({ severity, code }: Entry): boolean =>
    severity === 'notice' &&
    entries.length > 1 &&
    (detail.notices === 'count' || (detail.notices === 'texts' && !NOTICES_WITH_STEP.includes(code)));
  const causes = entries.filter((entry) => !isShared(entry));
  return [
    ...causes.flatMap((entry) => entryLines(entry, detail, paint)),
    ...noticeLine(entries.filter(isShared), detail, paint),
  ];
}

/** Joins the same notice of several services into one entry, which has the step of each. */
function withAlikeNoticesJoined(entries: readonly Entry[]): readonly Entry[] {
  const groups = Map.groupBy(entries, (entry): unknown => {
    const { severity, code, summary, consequences } = entry;
    return severity === 'notice' && summary !== undefined && consequences.length === 0 ? `${code} ${summary}` : entry;
  });
  return [...groups.values()].flatMap((alike) => {
    const [first, second] = alike;
    if (first === undefined || second === undefined) return alike;
    const services = new Set(alike.flatMap(({ service }) => service ?? []));
    const nodes = new Set(alike.flatMap((each) => each.nodes));
    const place = nodes.size === 0 ? '' : ` (on ${[...nodes].join(', ')})`;
    const next = [...new Set(alike.map((each) => each.next))].join(' ');
    return [{ ...first, text: `${[...services].join(', ')}${place}: ${first.summary ?? ''}`, next }];
  });
}

/** Whether `problemLines` leaves out a notice's step, or anything about a consequence, at this level of detail. */
export function isAbridged(problems: readonly ListedProblem[], { consequences, notices }: Detail): boolean {
  const entries = entriesOf(problems);
  const sharesLine = notices !== 'steps' && entries.length > 1 && entries.some(({ severity }) => severity === 'notice');
  return sharesLine || (consequences !== 'steps' && entries.some((entry) => entry.consequences.length > 0));
}

function entryLines(entry: Entry, detail: Detail, paint: Palette): readonly string[] {
  const { severity, text, consequences } = entry;
  const colour = { critical: paint.bad, warning: paint.warn, notice: paint.accent }[severity];
  const step = (indent: string, next: string): readonly string[] =>
    next === '' ? [] : [indent + paint.dim(printable(next))];
  const hasOwnSteps = detail.consequences === 'steps';
  const outcome = severity === 'notice' && detail.notices !== 'steps' ? '' : outcomeOf(entry);
  return [
    `${colour(severity.padEnd(8))} ${printable(text)}`,
    ...(outcome === '' ? [] : [INDENT + printable(outcome)]),
    ...step(INDENT, hasOwnSteps ? entry.next : soleStepOf(entry)),
    ...(detail.consequences === 'none' ? [] : consequences).flatMap((each) => [
      `${INDENT}- ${printable(each.text)}`,
      ...step(`${INDENT}  `, hasOwnSteps ? each.next : ''),
    ]),
  ];
}

/** Returns the sentences on what has stopped, and on whether data is safe. */
function outcomeOf({ effects, plain }: Entry): string {
  return [effects === undefined ? '' : `As a result, ${effects}.`, plain?.data ?? ''].join(' ').trim();
}

/**
 * Returns the one next step of a cause. While an app is down, the step that brings it back takes the place of the
 * cause's own.
 */
function soleStepOf({ next, consequences }: Entry): string {
  const canRestore = ({ remedies = [] }: ListedProblem): boolean =>
    remedies.some(({ effect }) => effect === 'repairs' || effect === 'discards');
  const isAboutApps = ({ service, summary }: ListedProblem): boolean => (service ?? summary) !== undefined;
  const hasOutage = consequences.some(({ isOutage, isUnreachable }) => isOutage === true || isUnreachable === true);
  const restoring = hasOutage ? consequences.filter(isAboutApps).find(canRestore) : undefined;
  if (restoring === undefined) return next;
  return restoring.service === undefined ? restoring.next : `For ${restoring.service}: ${restoring.next}`;
}

function noticeLine(notices: readonly Entry[], detail: Detail, paint: Palette): readonly string[] {
  if (notices.length === 0) return [];
  const texts =
    detail.notices === 'count' ? counted(notices.length, 'more notice') : notices.map(({ text }) => text).join('; ');
  return [`${paint.accent('notice'.padEnd(8))} ${printable(texts)}`];
}
