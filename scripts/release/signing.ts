/** Signs files with the maintainer's minisign keys. minisign asks for a key's password itself. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readPublicKeys } from '#core/node/minisign.ts';

/** Returns the public key line from NAME.pub. `key` is the path of NAME.key or NAME.pub. */
export function publicKeyOf(key: string): string {
  const file = `${key.replace(/\.(?:key|pub)$/, '')}.pub`;
  const lines = existsSync(file) && existsSync(key) ? readFileSync(file, 'utf8').split('\n') : [];
  const line = lines.find((each) => readPublicKeys(each).length === 1);
  if (line === undefined)
    throw new Error(`${key} and ${file} are no key pair; make one with: minisign -G -s release.key -p release.pub`);
  return line.trim();
}

/**
 * Signs each file with every key, writes the signatures to FILE.minisig, and returns them by file. minisign itself
 * reads only the first signature.
 */
export function sign(files: readonly string[], keys: readonly string[]): readonly (readonly string[])[] {
  const byKey = keys.map((key) => {
    execFileSync('minisign', ['-S', '-s', key, '-m', ...files], { stdio: 'inherit' });
    return files.map((file) => {
      execFileSync('minisign', ['-V', '-q', '-P', publicKeyOf(key), '-m', file], { stdio: 'inherit' });
      return readFileSync(`${file}.minisig`, 'utf8');
    });
  });
  return files.map((file, index) => {
    const signatures = byKey.flatMap((texts) => texts[index] ?? []);
    writeFileSync(`${file}.minisig`, signatures.join(''));
    return signatures;
  });
}
