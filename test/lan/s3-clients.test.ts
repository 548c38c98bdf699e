import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NODES = ['attic', 'shed', 'porch'];
const S3 = 'eval "$(robonet store s3 --env)"; export RESTIC_REPOSITORY="s3:$AWS_ENDPOINT_URL/backups";';
const sh = async (script) => {
  const words = ['bash', '-eo', 'pipefail', '-c', `export RESTIC_PASSWORD=secret; cd /srv; ${script}`];
  return (await lan.host('attic').check(words, { timeoutMs: 180_000 })).trim();
};
const until = (script) =>
  waitFor(script, { withinMs: 90_000, everyMs: 200, evidence: lan.evidence }, () => sh(script).then(() => true));

const lan = useLan(
  () => {
    const clients = { rclone: '/usr/bin/rclone', restic: '/usr/bin/restic' };
    return NODES.map((name) => ({ name, programs: { robonet: robonetProgram(), ...(name === 'attic' && clients) } }));
  },
  async () => {
    await found(lan.host('attic'));
    await adopt(lan.host('attic'), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host('attic'), NODES);
    await sh(`robonet node verify shed; robonet node verify porch
      mkdir -p photos/2024; head -c 7000000 /dev/urandom > photos/cat.jpg; : > 'photos/2024/grüße & co'`);
    await sh(`robonet store s3; ${S3} restic init`);
  },
);

test('rclone syncs in parts, checks, moves and purges', async () => {
  await sh(
    `${S3} rclone sync --s3-upload-cutoff 5M photos robonet:synced; rclone check --download photos robonet:synced`,
  );
  expect(
    await sh(
      `${S3} rclone moveto robonet:synced/cat.jpg robonet:synced/dog.jpg; rclone lsf -R --files-only robonet:synced | sort`,
    ),
  ).toBe('2024/grüße & co\ndog.jpg');
  expect(await sh(`${S3} rclone purge robonet:synced; rclone lsf robonet:`)).not.toContain('synced');
});

test('restic backs up and checks all data while a holder loses power', async () => {
  await sh('mkdir data; for n in 1 2 3 4; do head -c 12000000 /dev/urandom > data/$n; done');
  const chunks = 'ls /var/lib/robonet/features/objects/*/chunks | wc -l';
  const before = Number(await sh(chunks));
  const backup = sh(`${S3} restic backup --limit-upload 12000 data`);
  await until(`[ $(${chunks}) -gt ${before + 4} ]`);
  await lan.host('shed').powerCut();
  expect(await backup).toMatch(/snapshot \w+ saved/);
  expect(await sh(`${S3} restic check --read-data`)).toContain('no errors were found');
  await sh(`${S3} restic restore latest --target restored; diff -r data restored/data`);
  expect(await sh('robonet store ls -r backups/snapshots')).toContain('2 of 3 copies');
  await expectNobodyQuarantined(lan);
});
