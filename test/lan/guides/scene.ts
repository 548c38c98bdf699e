/** What a guide assumes, and the examples that are not simply typed. A guide without a scene runs on the default mesh. */
import type { HostOptions } from '../lab/lab.ts';
import type { Example } from './examples.ts';
import type { Reader, Seat, Typing } from './reader.ts';

export type Hook = (reader: Reader) => unknown;

export interface Scene {
  /** Both by default. */
  readonly seats?: readonly Seat[];
  /** On the laptop, the guide creates the mesh itself, from blank machines. */
  readonly createsMesh?: boolean;
  /** Further blank machines. */
  readonly hosts?: () => readonly HostOptions[] | Promise<readonly HostOptions[]>;
  /** Files in the reader's home. A pattern stands for the guide's first block that matches it. */
  readonly files?: Readonly<Record<string, string | RegExp>>;
  /** Words of the guide, and what the reader types in their place. A function is called for each command. */
  readonly placeholders?: Readonly<Record<string, string | ((reader: Reader) => string | Promise<string>)>>;
  readonly prepare?: Hook;
  /** The key is a part of the example's text. With a final `$`, the example must end there. */
  readonly examples?: Readonly<Record<string, Treatment>>;
}

export interface Treatment extends Typing {
  /** Not run, because it needs this hardware. */
  readonly needsHardware?: string;
  /** Not run, because it needs this from the internet. */
  readonly needsInternet?: string;
  /** Not run here, because this test file has the set-up that it needs, and does the same. */
  readonly testedBy?: string;
  readonly before?: Hook;
  readonly after?: Hook;
  /** The guide says what it prints. */
  readonly prints?: RegExp;
  /** The exit code that the guide's situation calls for, if not 0. */
  readonly exit?: number;
}

export type Scenes = Readonly<Record<string, Scene>>;

export function isMeantBy(key: string, { text }: Example): boolean {
  return `${text}$`.includes(key);
}

/** Where several keys match, the later entry's fields win. */
export function treatmentOf({ examples = {} }: Scene, example: Example): Treatment {
  const matching = Object.entries(examples).filter(([key]) => isMeantBy(key, example));
  return Object.assign({}, ...matching.map(([, treatment]) => treatment));
}

export function reasonNotToRun({ needsHardware, needsInternet, testedBy }: Treatment): string | undefined {
  return needsHardware ?? needsInternet ?? testedBy;
}
