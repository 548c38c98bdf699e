/** Somebody who makes releases of the agent and signs them with the real tool: the built executable, with words in it exchanged for others of the same length. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { constants, gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { runChecked } from '../lab/command.ts';
import { robonetProgram } from './programs.ts';

/** A change of the executable: every occurrence of one text. */
export type Change = readonly [from: string, to: string];

/** An entry in the executable's index of pieces (`PieceIndex` in scripts/executable/piece-archive.ts). */
const PIECE_ENTRY = /"\.\/\w+\.js":\[(\d+),(\d+),(\d+),(\d+)\]/g;
/** Higher than the build's level, so that a changed piece fits into its old place. */
const TIGHT_COMPRESSION = { params: { [constants.ZSTD_c_compressionLevel]: 19 } };
/** The start of a frame that zstd skips. Its length follows. */
const SKIPPED_FRAME = { magic: 0x184d2a50, headerBytes: 8 } as const;

export function changed(bytes: Buffer, changes: readonly Change[]): Buffer {
  const pieces = compressedPiecesIn(bytes);
  for (const change of changes) {
    const [from, to] = change;
    if (from.length !== to.length) throw new Error(`${from} and ${to} are not equally long`);
    const results = [...pieces.map((piece) => replaceInCompressed(piece, change)), replaceIn(bytes, change)];
    if (!results.includes(true)) throw new Error(`the executable has no ${from} in it`);
  }
  return bytes;
}

function compressedPiecesIn(executable: Buffer): readonly Buffer[] {
  return [...executable.toString('latin1').matchAll(PIECE_ENTRY)].flatMap((entry) => {
    const [, distance = 0, stored = 0, text = 0, cache = 0] = entry.map(Number);
    const at = executable.length - distance;
    return stored < text + cache ? [executable.subarray(at, at + stored)] : [];
  });
}

/** Returns whether the text occurred. */
function replaceIn(bytes: Buffer, [from, to]: Change): boolean {
  const occurs = bytes.includes(from);
  for (let at = bytes.indexOf(from); at >= 0; at = bytes.indexOf(from, at + 1)) bytes.write(to, at);
  return occurs;
}

function replaceInCompressed(piece: Buffer, change: Change): boolean {
  const plain = zstdDecompressSync(piece);
  if (!replaceIn(plain, change)) return false;
  const end = zstdCompressSync(plain, TIGHT_COMPRESSION).copy(piece.fill(0));
  piece.writeUInt32LE(SKIPPED_FRAME.magic, end);
  piece.writeUInt32LE(piece.length - end - SKIPPED_FRAME.headerBytes, end + 4);
  return true;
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
