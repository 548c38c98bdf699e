/** A move to another disk that release 0.4 has begun finishes after the upgrade. */
import { copyFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { releasedProgram } from './stage/released.ts';

const DATA = '$(echo /run/robonet-volumes/pool/notes.*/live-*/data)';
/** Lets the first pass wait for as long as /run/hold exists. */
const SLOW_RSYNC = `#!/bin/sh
touch /run/held; while [ -e /run/hold ]; do sleep 1; done; exec /usr/bin/rsync "$@"`;

const released = releasedProgram('robonet', '7c9d13a4');
allowOlderDocuments();
const lan = useLan(() => [{ name: 'a', kind: 'full', programs: { 'robonet-new': robonetProgram() } }]);

const sh = async (script) =>
  (await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 240_000 })).trim();
const eventually = (script) =>
  waitFor(script, { withinMs: 240_000, everyMs: 2_000, evidence: lan.evidence }, () => sh(script).then(() => true));

test('the new agent finishes the move, as an operation', async () => {
  await copyFile(released, lan.host('a').path('/usr/local/bin/robonet'));
  await found(lan.host('a'));
  await sh(`robonet service run notes --volume data -- sleep 3600; echo precious >${DATA}/letter
    truncate -s 3G /var/new.img; mkfs.ext4 -q /var/new.img; mkdir /mnt/new
    echo /var/new.img /mnt/new ext4 loop,nofail 0 0 >>/etc/fstab; mount /mnt/new
    echo '${SLOW_RSYNC}' >/usr/local/bin/rsync; chmod +x /usr/local/bin/rsync; touch /run/hold
    setsid -f robonet store disk /mnt/new </dev/null >/dev/null 2>&1`);
  await eventually('test -e /run/held');
  await sh('robonet-new update --self');
  await eventually('robonet operations | grep "moving the data of a"');
  await sh('rm /run/hold');
  await eventually('robonet store disk --json | tr -d " \n" | grep \'"move":null\'');
  expect(await sh('robonet store disk')).toContain('keeps its data on');
  await eventually(`grep precious ${DATA}/letter`);
  expect(await sh('find /var/lib/robonet /mnt/new -name pool.img')).toMatch(/^\/mnt\/new\/\S+$/);
}, 900_000);
