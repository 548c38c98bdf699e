/** A mesh of release 0.7 installs this release from its folder, while a client writes to an app. No vote and no app moves. */
import { copyFileSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { allowOlderDocuments, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { RECORDING_APP, RECORDING_CLIENT } from './stage/recording-app.ts';
import { releasedProgram } from './stage/released.ts';

/** One node has no vote, so that a vote could move. */
const NODES = ['a', 'b', 'c', 'd'];

const released = releasedProgram('robonet', 'e7a6c7b97');
allowOlderDocuments();
const lan = useLan(() => [
  { name: 'laptop', kind: 'full', programs: { busybox: '/bin/busybox' } },
  ...NODES.map((name) => ({ name, kind: 'full' })),
]);

async function sh(script, host = 'c', stdin = '') {
  const command = ['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script];
  return (await lan.host(host).check(command, { timeoutMs: 500_000, stdin })).trim();
}
const until = (what, check, withinMs = 240_000) =>
  waitFor(what, { withinMs, everyMs: 2_000 }, () => check().then(() => true));
const acknowledged = async () => (await sh('cat acknowledged', 'laptop')).split('\n');

async function expectNoLoss() {
  const now = Date.now();
  await until('a write is acknowledged', async () =>
    expect(Number((await acknowledged()).at(-1))).toBeGreaterThan(now),
  );
  const due = await acknowledged();
  expect((await sh('curl -fsS http://notes.local/records', 'laptop')).split('\n')).toEqual(expect.arrayContaining(due));
}

/** What an update must leave as it is. */
async function placement() {
  const { nodes } = await statusOf(lan.host('c'));
  const { holder } = JSON.parse(await sh('robonet volume show notes --json')).volumes[0];
  return {
    voters: nodes.flatMap(({ name, voter }) => (voter ? [name] : [])).toSorted(),
    holder,
    container: await sh('systemctl show --value -p InvocationID robonet-container-notes.web | grep .', holder),
  };
}

describe('a mesh of release 0.7', { timeout: 1_500_000 }, () => {
  test('runs an app with a password and a standby', async () => {
    const [a, b, c, d] = NODES.map(lan.host);
    for (const host of [a, b, c, d]) copyFileSync(released, host.path('/usr/local/bin/robonet'));
    await found(c);
    await adopt(c, [a, b, d]);
    await waitForMembers(c, NODES);
    await sh('robonet node verify a; robonet node verify b; robonet node verify d');
    await sh('robonet image push -', 'c', await tinyImage({ name: RECORDING_APP.services.web.image, text: '' }));
    await c.writeFile('/srv/notes/compose.yaml', JSON.stringify(RECORDING_APP));
    await sh('cd notes; echo PASSWORD=hunter22 >.env; robonet app up --on a --on b --yes');
    await sh('cat >client.sh; systemd-run bash /srv/client.sh', 'laptop', RECORDING_CLIENT);
    await expectNoLoss();
    await until('three nodes vote', async () => expect((await placement()).voters).toHaveLength(3));
  });

  test('updates itself after the client has gone, loses no write, and moves no vote and no app', async () => {
    const before = await placement();
    const laptop = lan.host('laptop');
    const { version, build } = JSON.parse(readFileSync(join(dirname(robonetProgram()), 'agents.json'), 'utf8'));
    const files = { [`robonet-linux-${process.arch}.gz`]: readFileSync(`${robonetProgram()}.gz`) };
    const url = `http://${laptop.address}:8090/`;
    await maintainerIn(laptop.path('/srv')).publish(version, { build, files, url });
    await sh('systemd-run busybox httpd -f -p 8090 -h /srv/served', 'laptop');
    await until('the folder is served', () => sh(`curl -fsSO ${url}release.pub`));
    await sh('robonet file put release.pub /etc/robonet/release.pub --all');
    await sh(`systemd-run --unit client --setenv HOME=/root robonet update start ${url} --yes`);
    const rollout = async () => JSON.parse(await sh('robonet update status --json')).rollout;
    await until('the rollout runs', async () => expect(await rollout()).toMatchObject({ state: 'running' }));
    await sh('systemctl kill --signal KILL client');

    await until('the rollout is done', async () => expect(await rollout()).toMatchObject({ state: 'done' }), 1_200_000);
    for (const name of NODES) expect((await statusOf(lan.host(name))).agent.version).toBe(version);
    await expectNoLoss();
    expect(await placement()).toEqual(before);
    await until('status reports no problem', async () => {
      const { problems } = await statusOf(lan.host('c'));
      expect(problems.filter(({ severity }) => severity === 'critical')).toEqual([]);
      await sh('robonet app list --check');
    });
  });
});
