/** The real sync gate passes the cases that its fake does, with and without containers. */
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { localImage } from '#agent/platform/workloads/containers.ts';
import { embedShellScripts } from '#scripts/executable/embed-shell-scripts.ts';
import { DIGEST } from '#test/conformance/workloads.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';

const lan = useLan(() => [{ name: 'a', kind: 'full', programs: { node: process.execPath } }]);
const sh = (script, stdin?) => lan.host('a').check(['sh', '-ec', script], { stdin, timeoutMs: 400_000 });

test('the sync gate conforms', async () => {
  await build({
    entryPoints: [resolve(import.meta.dirname, '../../conformance/sync-gates-linux.ts')],
    outfile: lan.host('a').path('/root/conformance.cjs'),
    bundle: true,
    platform: 'node',
    plugins: [embedShellScripts],
  });
  await sh('podman load', await tinyImage({ name: localImage(DIGEST), text: 'tiny', programs: ['/usr/bin/perl'] }));
  await sh(`mkdir -p /srv/pool /run/robonet; truncate -s 200M /root/pool.img; mkfs.btrfs -q /root/pool.img
    mount -o loop /root/pool.img /srv/pool`);
  const output = await sh(`systemd-run --quiet --pipe --wait node /root/conformance.cjs 2>&1 ||
    { journalctl --no-pager --lines=40; cat /run/robonet/containers/*/*.error; ls -R /run/robonet/sync-gate; true; }`);
  expect(output.endsWith('passed\n'), output).toBe(true);
}, 500_000);
