/** `npm run sim -- --story FILE`: one story, told step by step. */
import { readFileSync } from 'node:fs';
import { EXIT } from '#core/errors/exit-codes.ts';
import { play } from '#test/sim/story/play.ts';

/** Which story, and how it is to be told. */
export interface StoryWish {
  readonly story: string;
  readonly seed: string;
  readonly verbose: boolean;
}

/** The exit code. */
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
