/** A maintainer who seals release folders with the real minisign, around any agents. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { seal } from '#scripts/release/seal.ts';
import { publicKeyOf } from '#scripts/release/signing.ts';

interface Publishing {
  readonly build?: string;
  readonly keys?: readonly [string, ...string[]];
  readonly files?: Readonly<Record<string, Uint8Array | string>>;
  readonly url?: string;
}

export function maintainerIn(top: string) {
  const folder = join(top, 'served');
  const key = (name: string): string => {
    const path = join(top, name);
    if (!existsSync(`${path}.key`)) execFileSync('minisign', ['-G', '-W', '-s', `${path}.key`, '-p', `${path}.pub`]);
    return `${path}.key`;
  };
  return {
    folder,
    key,
    publicKey: (name = 'release') => publicKeyOf(key(name)),
    async publish(
      version: string,
      {
        build = 'abc',
        keys: [present, ...former] = ['release'],
        files = {},
        url = 'http://127.0.0.1:1/',
      }: Publishing = {},
    ) {
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder);
      const all = { [`robonet-linux-${process.arch}.gz`]: `agent ${version}`, ...files };
      for (const [name, content] of Object.entries(all)) writeFileSync(join(folder, name), content);
      await seal({ folder, url, version, build, keys: [key(present), ...former.map(key)] });
    },
  };
}
