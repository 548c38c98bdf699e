/** `npm run sim -- --story FILE`: runs a scripted scenario, and prints each step. */
import { readFileSync } from 'node:fs';
import { EXIT } from '#core/errors/exit-codes.ts';
import { play } from '#test/sim/story/play.ts';

/** The options of `--story`: the scenario's file, the seed, and whether to print the nodes' events too. */
export interface StoryWish {
  readonly story: string;
  readonly seed: string;
  readonly verbose: boolean;
}

/** Runs the scenario in a story file, prints its steps, and returns the exit code. */
export function tellStory(
  { story, seed, verbose }: StoryWish,
  print: (text: string) => void,
  say: (text: string) => void,
): number {
  const { told, hash, failure } = play({ file: story, text: readFileSync(story, 'utf8') }, { seed, events: verbose });
  for (const line of told) print(line);
  if (failure === null) {
    print(`\nall held; seed ${seed}, trace ${hash}`);
    return EXIT.ok;
  }
  say(failure.text);
  return failure.kind === 'unreadable' ? EXIT.usage : EXIT.failed;
}
