/** Release 0.4 begins a restore, and the upgraded agent finishes it. */
import { copyFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { robonetProgram } from './stage/programs.ts';
import { releasedProgram } from './stage/released.ts';

const sh = async (script) =>
  (await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `cd /srv; ${script}`], { timeoutMs: 240_000 })).trim();
const until = (what, look) => waitFor(what, { withinMs: 180_000, everyMs: 1_000, evidence: lan.evidence }, look);
const operations = async () => JSON.parse(await sh('robonet operations --json')).operations;

const released = releasedProgram('robonet', '7c9d13a4');
const lan = useLan(
  () => [{ name: 'a', programs: { 'robonet-new': robonetProgram() } }],
  async () => {
    // An upgrade cannot replace a program that the lab has mounted.
    await copyFile(released, lan.host('a').path('/usr/local/bin/robonet'));
    await sh('robonet init home');
  },
);

test('a restore that release 0.4 began finishes after the upgrade', async () => {
  await sh('mkdir photos; for i in $(seq 300); do head -c 300000 /dev/urandom > photos/$i.jpg; done');
  await sh(
    'robonet store put photos; robonet backup run /srv/backup --system-disk; robonet store rm -r --purge photos',
  );
  // The worker is suspended after its first files, because it would otherwise finish before the upgrade does.
  await sh(`robonet backup restore --from /srv/backup --yes >/dev/null 2>&1 &
until robonet store ls photos/ --json | grep jpg >/dev/null; do sleep 0.05; done
kill -STOP $(pgrep -f 'backup worke[r]')
kill -KILL $!`);
  expect((await sh('robonet store ls photos/ --json')).match(/\.jpg/g).length).toBeLessThan(300);
  await sh('robonet-new update --self');
  await until('the restore has ended', async () => (await operations())[0]?.state === 'done');
  expect(await operations()).toMatchObject([{ kind: 'backups.restore' }]);
  await sh('robonet store get photos back; diff -r photos back');
  expect(await sh('robonet status --json || true')).not.toContain('RESTORE_');
}, 600_000);

test('Ctrl-C says that a restore goes on, and it does', async () => {
  await sh('robonet store rm -r --purge photos');
  const screen = await sh(`set -m
robonet backup restore --from /srv/backup --yes >screen 2>&1 &
until grep -q 'restoring generation' screen; do sleep 0.05; done
kill -INT $!; wait $! || echo "exit $?"; cat screen`);
  expect(screen).toMatch(/exit 130.*The restore goes on/s);
  await until('the restore has ended', async () => (await operations())[1]?.state === 'done');
  await sh('robonet store get photos again; diff -r photos again');
}, 600_000);
