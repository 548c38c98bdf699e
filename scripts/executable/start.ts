/**
 * The entry point of every Linux executable. It reads the program's pieces (bundle.ts) from the end of the file
 * (piece-archive.ts), with the code cache from the build (compile.ts), because compiling is most of a short command's
 * time. With `NODE_DEBUG=robonet` it reports each piece on stderr.
 */
import { existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { debuglog } from 'node:util';
import { compileFunction } from 'node:vm';
import { freeBuffer } from '#core/node/free-buffer.ts';
import { createLinker, PIECE_PARAMETERS, type PieceFunction } from './linker.ts';
import type { PieceIndex } from './piece-archive.ts';

/** The positions of the program's pieces in the executable, as JSON. The build substitutes the value. */
declare const PIECE_INDEX: string;

/** The position of the hash of V8's flags in a code cache (`SerializedCodeData` in V8's code-serializer.h). */
const FLAG_HASH_OFFSET = 12;

const debug = debuglog('robonet');
// The executable stays open, because an update replaces the file at execPath while this program runs.
const executable = openSync(existsSync('/proc/self/exe') ? '/proc/self/exe' : process.execPath, 'r');
const executableBytes = fstatSync(executable).size;
const index = JSON.parse(PIECE_INDEX) as PieceIndex;

function compile(name: string): PieceFunction {
  const entry = index[name];
  if (entry === undefined) throw new Error(`there is no ${name} in this executable`);
  const [distanceFromEnd, storedBytes, textBytes, cacheBytes] = entry;
  const stored = Buffer.allocUnsafeSlow(storedBytes);
  if (readSync(executable, stored, 0, storedBytes, executableBytes - distanceFromEnd) !== storedBytes)
    throw new Error(`${process.execPath} is damaged: ${name} cannot be read from it. Install it again.`);
  const bytes = storedBytes < textBytes + cacheBytes ? decompressed(stored, textBytes + cacheBytes) : stored;
  const cachedData = cacheBytes === 0 ? undefined : forCurrentFlags(bytes.subarray(textBytes));
  const run = compileFunction(bytes.toString('utf8', 0, textBytes), PIECE_PARAMETERS, { filename: name, cachedData });
  if (debug.enabled) {
    const verdict = run.cachedDataRejected === true ? 'rejected' : 'accepted';
    const cache = cachedData && `${verdict} under flags ${cachedData.readUInt32LE(FLAG_HASH_OFFSET).toString(16)}`;
    debug('%s: %d bytes, code cache %s', name, textBytes, cache ?? 'absent');
  }
  // V8 has copied what it needs. Left to the garbage collector, such buffers would leave holes in glibc's heap.
  freeBuffer(stored);
  return run as PieceFunction;
}

function decompressed(stored: Buffer, bytes: number): Buffer {
  // Only a command that runs a compressed piece loads this module. One chunk avoids a copy.
  return process.getBuiltinModule('node:zlib').zstdDecompressSync(stored, { chunkSize: bytes + 1 });
}

/**
 * Marks a code cache as valid under the V8 flags that are set now. V8 would reject it after a change of any flag, but
 * the program only tunes the garbage collector and the optimizing compilers, which does not alter bytecode
 * (code-cache.test.ts). V8 still checks its own version and snapshot, and the length of the source.
 */
function forCurrentFlags(cache: Buffer): Buffer {
  const sample = compileFunction('', [], { produceCachedData: true }).cachedData;
  if (sample !== undefined) cache.writeUInt32LE(sample.readUInt32LE(FLAG_HASH_OFFSET), FLAG_HASH_OFFSET);
  return cache;
}

createLinker(compile).require('./main.js');
