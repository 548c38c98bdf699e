/** Completes a folder of built files: the install script, the signed manifest, and the archive for an upload. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MANIFEST_BYTES_MAX } from '#agent/features/maintenance/update/public/limits.ts';
import {
  ARCHIVE_NAME,
  MANIFEST_NAME,
  type Manifest,
  manifestSchema,
  SIGNATURES_NAME,
} from '#agent/features/maintenance/update/public/manifest.ts';
import { SIGNED_HASH } from '#core/node/minisign.ts';
import { sha256Of } from '#provisioner/image/publish.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { publicKeyOf, sign } from './signing.ts';

const AGENT = /^robonet-linux-(\w+)\.gz$/;
const INSTALLED = /^(?:robonet-linux-\w+\.gz|provision-linux-\w+)$/;
const SCRIPT_NAME = 'install.sh';

export interface Sealing {
  readonly folder: string;
  readonly url: string;
  readonly version: string;
  readonly build: string;
  /** The paths of the secret signing keys, the current key first. */
  readonly keys: readonly [string, ...string[]];
}

export async function seal({ folder, url, version, build, keys }: Sealing): Promise<void> {
  const at = (file: string): string => join(folder, file);
  const describe = async (file: string): Promise<Manifest['files'][number]> => ({
    file,
    bytes: statSync(at(file)).size,
    sha256: await sha256Of(at(file)),
  });
  writeFileSync(at('release.pub'), `untrusted comment: roboNet release key\n${publicKeyOf(keys[0])}\n`);
  const names = readdirSync(folder).filter((name) => statSync(at(name)).isFile());
  const files = await Promise.all(names.toSorted().map(describe));
  writeFileSync(at(SCRIPT_NAME), installScript(url, files), { mode: 0o755 });
  files.push(await describe(SCRIPT_NAME));

  const agentFiles = names.filter((name) => AGENT.test(name));
  const signatures = sign([...agentFiles, SCRIPT_NAME].map(at), keys);
  const agents = agentFiles.map((file, index) => ({
    arch: AGENT.exec(file)?.[1],
    file,
    bytes: statSync(at(file)).size,
    digest: hash(SIGNED_HASH, readFileSync(at(file))),
    signatures: signatures[index],
  }));
  const text = `${JSON.stringify(manifestSchema.parse({ product: 'robonet', version, build, agents, files }))}\n`;
  if (text.length > MANIFEST_BYTES_MAX) throw new Error(`nodes refuse a manifest over ${MANIFEST_BYTES_MAX} bytes`);
  writeFileSync(at(MANIFEST_NAME), text);
  sign([at(MANIFEST_NAME)], keys);
  const anonymously = ['--owner=0', '--group=0', '--numeric-owner'];
  execFileSync('tar', ['-cf', ARCHIVE_NAME, ...anonymously, MANIFEST_NAME, SIGNATURES_NAME, ...agentFiles], {
    cwd: folder,
  });
}

function installScript(url: string, files: Manifest['files']): string {
  const sums = files.filter(({ file }) => INSTALLED.test(file)).map(({ file, sha256 }) => `${sha256}  ${file}`);
  return readFileSync(new URL(SCRIPT_NAME, import.meta.url), 'utf8')
    .replace(/^ADDRESS=$/m, () => `ADDRESS=${quoteWord(url)}`)
    .replace(/^SUMS=$/m, () => `SUMS='${sums.join('\n')}'`);
}
