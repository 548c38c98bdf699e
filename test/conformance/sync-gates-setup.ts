/** What a machine needs to run sync-gates-linux.ts. */
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { localImage } from '#agent/platform/workloads/containers.ts';
import { embedShellScripts } from '#scripts/executable/embed-shell-scripts.ts';
import { imageWithoutPrograms } from '#test/lan/stage/container-image.ts';
import { writeFile } from 'node:fs/promises';
import { DIGEST } from './workloads.ts';

/** Writes the program and its image into a folder, which must become the machine's /root/gate. */
export async function writeGateCases(folder: string, architecture?: string): Promise<void> {
  await build({
    entryPoints: [resolve(import.meta.dirname, 'sync-gates-linux.ts')],
    outfile: `${folder}/cases.cjs`,
    bundle: true,
    platform: 'node',
    plugins: [embedShellScripts],
  });
  await writeFile(
    `${folder}/image.tar`,
    await imageWithoutPrograms({ name: localImage(DIGEST), text: '', architecture }),
  );
}

/** A script that prints `passed` last, or else the evidence. No step of a case may take longer than `patienceMs`. */
export const runGateCases = (node: string, patienceMs: number): string => `cd /root/gate; podman load <image.tar
mkdir -p /srv/pool /run/robonet; truncate -s 200M pool.img; mkfs.btrfs -q pool.img; mount -o loop pool.img /srv/pool
systemd-run --quiet --pipe --wait ${node} /root/gate/cases.cjs ${patienceMs} 2>&1 </dev/null ||
  { journalctl --no-pager --lines=40; ls -R /run/robonet/sync-gate; }`;
