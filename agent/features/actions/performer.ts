/** One action as a machine carries it out. */
import { setTimeout } from 'node:timers/promises';

/** What it would mean here, before anybody is asked for approval. */
export interface Ready {
  readonly can: boolean;
  readonly text: string;
}

/** Each resolves with words for people, or rejects with a fault: nothing is called done that was not seen to be. */
export interface Performer {
  look(words: readonly string[]): Promise<Ready>;
  /** `from`: the member that asked the mesh for it. */
  act(words: readonly string[], from: string): Promise<string>;
  /** What became of it where an earlier run of the agent has begun it. */
  readonly after?: () => Promise<string>;
}

/** A pause that keeps no process alive. */
export async function pause(ms: number): Promise<void> {
  await setTimeout(ms, undefined, { ref: false });
}
