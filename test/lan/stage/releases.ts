/** Somebody who makes releases of the agent and signs them with the real tool: the built executable, with words in it exchanged for others of the same length. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { runChecked } from '../lab/command.ts';
import { robonetProgram } from './programs.ts';

/** A change of the executable: every occurrence of one text. */
export type Change = readonly [from: string, to: string];

export function changed(bytes: Buffer, changes: readonly Change[]): Buffer {
  for (const [from, to] of changes) {
    if (from.length !== to.length) throw new Error(`${from} and ${to} are not equally long`);
    let count = 0;
    for (let at = bytes.indexOf(from); at >= 0; at = bytes.indexOf(from, at + 1)) count += bytes.write(to, at);
    if (count === 0) throw new Error(`the executable has no ${from} in it`);
  }
  return bytes;
}

export class Publisher {
  readonly #place: () => string;
  readonly #arch: string;

  private constructor(place: () => string, arch: string) {
    this.#arch = arch;
    this.#place = place;
  }

  /** A host's files are found elsewhere after each start. */
  get folder(): string {
    return this.#place();
  }

  /** Make a folder with a key, `release.pub`, and the key of a stranger, `stranger.pub`. */
  static async at(place: () => string, arch: string = process.arch): Promise<Publisher> {
    const folder = place();
    await mkdir(folder, { recursive: true });
    for (const name of ['release', 'stranger'])
      await runChecked(['minisign', '-G', '-W', '-p', join(folder, `${name}.pub`), '-s', join(folder, `${name}.key`)]);
    return new Publisher(place, arch);
  }

  /** Sign a release under this name, packed where the name says so. `comment` is what the signer says of it. */
  async publish(
    name: string,
    changes: readonly Change[],
    alter: (bytes: Buffer) => void = () => undefined,
    comment = `robonet ${name}`,
  ): Promise<void> {
    const bytes = changed(await readFile(robonetProgram(this.#arch)), changes);
    alter(bytes);
    await writeFile(join(this.folder, name), name.endsWith('.gz') ? gzipSync(bytes, { level: 1 }) : bytes);
    await runChecked([
      'minisign',
      '-S',
      '-s',
      join(this.folder, 'release.key'),
      '-m',
      join(this.folder, name),
      '-t',
      comment,
    ]);
  }
}
