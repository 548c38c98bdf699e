/**
 * The entry point of every Linux executable. It loads the program's pieces (bundle.ts) on first use, with the code cache from the build (compile.ts),
 * because compiling is most of a short command's time. The pieces are at the end of the file (piece-archive.ts).
 */
import { existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { PieceIndex } from './piece-archive.ts';

/** The positions of the program's pieces in the executable. The build substitutes the value. */
declare const PIECE_INDEX: PieceIndex;

interface Piece {
  exports: unknown;
}

/** The parameters of a CommonJS module function. They must match those in scripts/executable/compile.ts. */
const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
// The executable stays open, because an update replaces the file at execPath while this program runs.
const executable = openSync(existsSync('/proc/self/exe') ? '/proc/self/exe' : process.execPath, 'r');
const executableBytes = fstatSync(executable).size;
const index = PIECE_INDEX;
const loaded = new Map<string, Piece>();

function load(name: string): unknown {
  if (!name.startsWith('./')) {
    const builtin = process.getBuiltinModule(name) as unknown;
    if (builtin === undefined) throw new Error(`there is no ${name} in this executable`);
    return builtin;
  }
  const known = loaded.get(name);
  if (known !== undefined) return known.exports;
  const entry = index[name];
  if (entry === undefined) throw new Error(`there is no ${name} in this executable`);
  const [distanceFromEnd, textBytes, cacheBytes] = entry;
  const bytes = Buffer.allocUnsafeSlow(textBytes + cacheBytes);
  if (readSync(executable, bytes, 0, bytes.length, executableBytes - distanceFromEnd) !== bytes.length)
    throw new Error(`${process.execPath} is damaged: ${name} cannot be read from it. Install it again.`);
  const piece: Piece = { exports: {} };
  loaded.set(name, piece);
  const cachedData = cacheBytes === 0 ? undefined : bytes.subarray(textBytes);
  const run = compileFunction(bytes.toString('utf8', 0, textBytes), parameters, { filename: name, cachedData }) as (
    ...values: readonly unknown[]
  ) => void;
  run(piece.exports, load, piece, process.execPath, dirname(process.execPath));
  return piece.exports;
}

load('./main.js');
