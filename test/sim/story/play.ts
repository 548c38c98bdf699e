/**
 * Plays a story: one sentence a line, a deed, or a claim behind `now:`, `within SPAN:` or `for SPAN:`. It ends at the first
 * line that is not so, or during which a checker has found something.
 */
import type { Millis } from '#core/time/time.ts';
import { teller } from '../run-trace.ts';
import { CLAIMS } from './claims.ts';
import { DEEDS, OPENING } from './deeds.ts';
import { blanksOf, spanOf, understand, Unreadable } from './sentence.ts';
import { Stage } from './stage.ts';

/** Between two looks at a claim. */
const LOOK_MS: Millis = 250;

/** What became of a story. */
export interface Played {
  readonly told: readonly string[];
  readonly hash: string;
  /** Its text begins with `file:line:`. */
  readonly failure: { readonly kind: 'unreadable' | 'untrue'; readonly text: string } | null;
}

/** A claim does not hold, or a checker has found something. */
class Untrue extends Error {}

const SENTENCES: typeof DEEDS = {
  ...DEEDS,
  'now: TEXT': (stage, claim) => look(stage, claim, { spanMs: 0, until: 'true' }),
  'within SPAN: TEXT': (stage, span, claim) => look(stage, claim, { spanMs: spanOf(span), until: 'true' }),
  'for SPAN: TEXT': (stage, span, claim) => look(stage, claim, { spanMs: spanOf(span), until: 'false' }),
};

/** With `events` it also tells what the machines themselves have to say. */
export function play(
  { file, text }: { readonly file: string; readonly text: string },
  { seed = '1', events = false } = {},
): Played {
  const stage = new Stage(seed);
  const { world, told } = stage;
  if (events) world.onlookers.push(teller(world, told));
  const lines = text
    .split('\n')
    .map((line, index) => ({ number: index + 1, words: line.trim().replaceAll(/\s+/g, ' ') }))
    .filter(({ words }) => words !== '' && !words.startsWith('#'));
  let at = lines[0]?.number ?? 1;
  try {
    if (blanksOf(OPENING, lines[0]?.words ?? '') === undefined)
      throw new Unreadable(`a story begins with "${OPENING}"`);
    for (const { number, words } of lines) {
      at = number;
      told.push(`${(world.now / 1_000).toFixed(3)} s  ${words}`);
      understand(SENTENCES, words)(stage);
      const violation = stage.violation();
      if (violation !== undefined) throw new Untrue(violation);
    }
    return { told, hash: world.hash.value, failure: null };
  } catch (error) {
    if (!(error instanceof Unreadable || error instanceof Untrue))
      throw new Error(`${file}:${at}: the simulator or a node has thrown`, { cause: error });
    return {
      told,
      hash: world.hash.value,
      failure: { kind: error instanceof Untrue ? 'untrue' : 'unreadable', text: `${file}:${at}: ${error.message}` },
    };
  }
}

/** Let time pass until a claim is true, or false, or the span is over; then it has to be true. */
function look(
  stage: Stage,
  claim: string,
  { spanMs, until }: { readonly spanMs: Millis; readonly until: 'true' | 'false' },
): void {
  const judge = understand(CLAIMS, claim);
  let instead = judge(stage);
  for (let left = spanMs; left > 0 && (instead === undefined) !== (until === 'true'); left -= LOOK_MS) {
    stage.world.run(Math.min(left, LOOK_MS));
    instead = judge(stage);
  }
  if (instead !== undefined) throw new Untrue(stage.violation() ?? `expected that ${claim}, but ${instead}`);
}
