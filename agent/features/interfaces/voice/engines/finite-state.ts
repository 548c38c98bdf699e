/** A grammar as a minimal automaton, in pocketsphinx's FSG format. pocketsphinx's own JSGF compiler repeats every list and takes seconds. Pure. */
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../common/errors.ts';
import { type Grammar, parse, type Sequence } from '../common/grammar.ts';

const STATES_MAX = 50_000;
/** The power to which pocketsphinx raises each transition probability. */
const LANGUAGE_WEIGHT = 6.5;

/** A state of the nondeterministic automaton. */
interface Position {
  readonly id: number;
  readonly words: (readonly [word: string, to: Position])[];
  readonly skips: Position[];
}

export function toFsg({ templates, lists, prefix, unprefixed = [] }: Grammar): string {
  let positions = 0;
  const newPosition = (): Position => {
    positions += 1;
    return { id: positions, words: [], skips: [] };
  };
  const addWord = (from: Position, word: string): Position => {
    const to = newPosition();
    from.words.push([word, to]);
    return to;
  };
  const add = (sequence: Sequence, start: Position): Position =>
    sequence.reduce<Position>((from, part) => {
      if (typeof part === 'string') return part.split(' ').reduce(addWord, from);
      const end = newPosition();
      for (const choice of part) add(choice, from).skips.push(end);
      return end;
    }, start);
  const any = templates.map((template) => parse(template, lists));
  const start = newPosition();
  const end = add(
    [[prefix === undefined ? [any] : [prefix, [[], ...any]], ...unprefixed.map((phrase) => [phrase])]],
    start,
  );

  // The automaton has no cycle, so states with the same transitions are the same. State 0 is the final one.
  const bySet = new Map<string, number>();
  const byTransitions = new Map([['*', 0]]);
  const lines: string[] = [];
  const stateOf = (reached: readonly Position[]): number => {
    const closure = new Set(reached);
    for (const position of closure) for (const next of position.skips) closure.add(next);
    const members = [...closure].filter((position) => position.words.length > 0 || position === end);
    const key = members
      .map(({ id }) => id)
      .sort((a, b) => a - b)
      .join();
    const known = bySet.get(key);
    if (known !== undefined) return known;
    if (bySet.size > STATES_MAX)
      throw new Fault(errors.audioFileUnusable, `the grammar has more than ${STATES_MAX} states`);
    const byWord = Map.groupBy(
      members.flatMap(({ words }) => words),
      ([word]) => word,
    );
    const arcs = [...byWord].map(([word, group]) => [stateOf(group.map(([, to]) => to)), word] as const);
    const signature = [...arcs.map((arc) => arc.join(' ')).sort(), ...(closure.has(end) ? ['*'] : [])].join();
    const state = byTransitions.get(signature) ?? byTransitions.size;
    if (state === byTransitions.size) {
      byTransitions.set(signature, state);
      const all = closure.has(end) ? [...arcs, [0, ''] as const] : arcs;
      const probability = (all.length ** (-1 / LANGUAGE_WEIGHT)).toFixed(4);
      for (const [to, word] of all) lines.push(`TRANSITION ${state} ${to} ${probability} ${word}`.trimEnd());
    }
    bySet.set(key, state);
    return state;
  };
  const first = stateOf([start]);
  return [
    'FSG_BEGIN voice',
    `NUM_STATES ${byTransitions.size}`,
    `START_STATE ${first}`,
    'FINAL_STATE 0',
    ...lines,
    'FSG_END',
    '',
  ].join('\n');
}
