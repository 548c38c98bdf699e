/** What stands in for `debian:bookworm-slim` where there is no registry: the same packages, as an archive that is kept. */
import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { imageCache } from '#provisioner/image/base.ts';
import { runChecked } from '../lan/lab/command.ts';

/** Processors whose programs run here, as Debian and as Node call them. */
export const CONTAINER_ARCHITECTURES = (
  [
    ['amd64', 'x64'],
    ['arm64', 'arm64'],
  ] as const
).filter(([, arch]) => arch === 'arm64' || process.arch === 'x64');

/** Where the archive is; made where it is not, which takes the network. */
export async function containerBase(architecture: string): Promise<string> {
  const archive = join(imageCache(), `container-bookworm-${architecture}.tar`);
  if (existsSync(archive)) return archive;
  await mkdir(imageCache(), { recursive: true });
  const slim = ['doc', 'man', 'locale', 'info'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`);
  const words = [
    '--variant=minbase',
    '--format=tar',
    `--architectures=${architecture}`,
    ...slim,
    'bookworm',
    `${archive}.unfinished`,
  ];
  await runChecked(['mmdebstrap', ...words], { timeoutMs: 1_800_000 });
  await rename(`${archive}.unfinished`, archive);
  return archive;
}
