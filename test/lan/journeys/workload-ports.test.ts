/** The real ports that run apps pass the cases that their fakes do. */
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { localImage } from '#agent/platform/workloads/containers.ts';
import { embedShellScripts } from '#scripts/executable/embed-shell-scripts.ts';
import { DIGEST, VOLUME } from '#test/conformance/workloads.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';

const lan = useLan(() => [{ name: 'a', kind: 'full', programs: { node: process.execPath } }]);
const sh = (script, stdin?) => lan.host('a').check(['sh', '-ec', script], { stdin, timeoutMs: 300_000 });

test('Podman under systemd conforms', async () => {
  await build({
    entryPoints: [resolve(import.meta.dirname, '../../conformance/workloads-linux.ts')],
    outfile: lan.host('a').path('/root/conformance.cjs'),
    bundle: true,
    platform: 'node',
    plugins: [embedShellScripts],
  });
  await sh('podman load', await tinyImage({ name: localImage(DIGEST), text: 'tiny' }));
  // The memory guard is bound to the agent's unit.
  await sh(`mkdir -p ${VOLUME} /run/robonet; systemd-run --unit=robonet sleep infinity`);
  expect(await sh(`systemd-run --quiet --pipe --wait node /root/conformance.cjs ${lan.host('a').address}`)).toMatch(
    /passed\n$/,
  );
}, 400_000);

test('a health check that bypasses Podman is confined in the same way', async () => {
  const checks = (await sh(`cat ${VOLUME}/checks`)).trim().split('\n');
  const byPodman = await sh('journalctl --quiet --output=cat PODMAN_EVENT=exec | wc -l');
  expect(checks.length).toBeGreaterThan(Number(byPodman));
  expect([...new Set(checks)]).toEqual([
    expect.stringMatching(/^web1 \/ Uid: 1000 .* CapEff: 0+ .* Seccomp: 2 /),
    expect.stringMatching(/^web3 /),
  ]);
});
