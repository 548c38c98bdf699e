/** The files of a JavaScript plugin, as the host process reads them inside the sandbox. */
import { decodeText } from '#core/node/text-encoding.ts';
import { closeSync, constants, existsSync, fstatSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { resolve } from 'node:path';
import { transform } from 'sucrase';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';

const FOLDER = '/plugin';
const DEVICE_BYTES = 4_096;

/** Returns the path of a module in the plugin's folder, or `node:NAME`. */
export function resolveModule(specifier: string): string {
  if (isBuiltin(specifier)) return specifier.startsWith('node:') ? specifier : `node:${specifier}`;
  if (!/^\.\/[\w.-]+$/.test(specifier))
    throw new Error(
      `cannot import ${specifier}: only files in the plugin's folder can be imported, so bundle libraries`,
    );
  const path = resolve(FOLDER, specifier);
  const found = [path, `${path}.ts`, `${path}.js`, path.replace(/js$/, 'ts')].find((each) => existsSync(each));
  if (found === undefined) throw new Error(`cannot import ${specifier}: there is no such file`);
  return found;
}

/** Returns a module's source as the text of a CommonJS function, with its line numbers unchanged. */
export function moduleSource(path: string): string {
  const text = decodeText(readFileSync(path)).replace(/^#!.*/, '');
  const code = path.endsWith('.json')
    ? `module.exports = ${JSON.stringify(JSON.parse(text))}`
    : transform(text, {
        transforms: path.endsWith('ts') ? ['typescript', 'imports'] : ['imports'],
        filePath: path,
        disableESTransforms: true,
      }).code;
  return `(function (exports, require, module) {${code}\n})`;
}

/**
 * Classifies a path as the plugin's own, granted by a permission, or denied. The sandbox holds no denied files anyway;
 * this check exists to report the attempt.
 */
export function permissionFor(path: string, readable: readonly string[]): 'denied' | 'granted' | 'own' {
  const isInside = (folder: string): boolean => `${resolve(FOLDER, path)}/`.startsWith(`${folder}/`);
  if (isInside(FOLDER)) return 'own';
  return readable.some(isInside) ? 'granted' : 'denied';
}

export function listFiles(path: string): readonly string[] {
  return readdirSync(resolve(FOLDER, path)).sort();
}

/**
 * Reads a file as text. Of a large file it returns the end, which suits logs; of a device, the bytes that are available
 * now.
 */
export function readText(path: string): string {
  const descriptor = openSync(resolve(FOLDER, path), constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(descriptor);
    const buffer = Buffer.allocUnsafe(stats.isFile() ? LIMITS.payloadBytesMax : DEVICE_BYTES);
    const length = readSync(
      descriptor,
      buffer,
      0,
      buffer.length,
      stats.size > buffer.length ? stats.size - buffer.length : null,
    );
    return buffer.toString('utf8', 0, length);
  } finally {
    closeSync(descriptor);
  }
}
