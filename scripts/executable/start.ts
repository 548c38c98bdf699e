/**
 * The first text of every Linux executable: loads the program's pieces (scripts/executable/bundle.ts) from the executable itself, each when it is
 * first asked for. Compiling is most of a short command's time, so that nothing is compiled that a command does not use, and what was compiled when
 * the executable was made (scripts/executable/compile.ts) is not compiled again.
 */
import { getAssetKeys, getRawAsset } from 'node:sea';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';

interface Piece {
  exports: unknown;
}

/** As in scripts/executable/compile.ts. */
const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
const assets = new Set(getAssetKeys());
const loaded = new Map<string, Piece>();

function load(name: string): unknown {
  if (!name.startsWith('./')) {
    const builtin = process.getBuiltinModule(name) as unknown;
    if (builtin === undefined) throw new Error(`there is no ${name} in this executable`);
    return builtin;
  }
  const known = loaded.get(name);
  if (known !== undefined) return known.exports;
  const piece: Piece = { exports: {} };
  loaded.set(name, piece);
  const text = Buffer.from(getRawAsset(name)).toString('utf8');
  const compiled = `${name}.compiled`;
  const cachedData = assets.has(compiled) ? Buffer.from(getRawAsset(compiled)) : undefined;
  const run = compileFunction(text, parameters, { filename: name, cachedData }) as (...values: readonly unknown[]) => void;
  run(piece.exports, load, piece, process.execPath, dirname(process.execPath));
  return piece.exports;
}

load('./main.js');
