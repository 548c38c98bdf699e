/** The buttons of remedies whose problems are slow to stage, pressed with an admin's key. */
import { expect, test, vi } from 'vitest';
import { perform } from '#agent/features/interfaces/ui/actions.ts';
import { CommandSession } from '#agent/features/interfaces/ui/command-session.ts';
import { actionsFor } from '#agent/features/interfaces/ui/panels/problem-actions.ts';
import { SOCKET_NAME } from '#agent/platform/host/paths.ts';
import { Invocation } from '#core/node/command-line/invocation.ts';
import { sh } from './stage/backup-site.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

vi.setConfig({ testTimeout: 400_000, hookTimeout: 600_000 });
let session, a, b;

useLan(
  () =>
    ['a', 'b'].map((name) => ({
      name,
      kind: 'full',
      programs: { robonet: robonetProgram(), restic: '/usr/bin/restic' },
    })),
  async (lan) => {
    [a, b] = ['a', 'b'].map(lan.host);
    for (const host of [a, b]) await sh(host, 'rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*');
    await found(a);
    await adopt(a, [b]);
    await waitForMembers(a, ['a', 'b']);
    await sh(
      a,
      'robonet node verify b; echo x | robonet secret set token --on a; robonet service run web --secret TOKEN=token --yes -- sleep 9999',
    );
    const env = { HOME: a.path('/root') };
    const socket = a.path(`/run/robonet/${SOCKET_NAME}`);
    session = await CommandSession.open(new Invocation([], { socket }, env), {
      env,
      signal: new AbortController().signal,
      output: { note() {} },
    });
  },
);

async function press(method, input) {
  const [action] = actionsFor(session.client, { method, input, node: null });
  const plan = (await action.preview?.({}))?.id;
  return (await perform(session, action, { values: {}, plan }, { progress() {} })).message;
}

test('Prepare gives a node the secret of a service, and Move back runs it there', async () => {
  expect(await press('approvals.request', { name: 'services.prepare-node', input: { name: 'b' } })).toBe(
    'b is prepared.',
  );
  await press('services.deploy', { name: 'web', target: { kind: 'place', node: 'b' } });
  expect(await session.client.call('services.list', {})).toMatchObject([{ replicas: [{ node: 'b' }] }]);
});

test('Renew the certificate keeps the settings of the domain', async () => {
  const domain = {
    domain: 'home.test',
    provider: 'rfc2136',
    record: 'manual',
    endpoint: b.address,
    resolver: b.address,
    directory: `https://${b.address}:14000/dir`,
  };
  await perform(session, { method: 'ingress.set-https', input: { domain } }, { values: {} }, {});
  await press('ingress.set-https', {});
  expect((await session.client.call('ingress.https', {})).domain.settings).toMatchObject({
    ...domain,
    reissue: expect.any(String),
  });
});

test('Restart reboots the node', async () => {
  const pressed = press('act', { action: 'reboot', on: ['b'] });
  expect(await b.followDown(180_000)).toBe('reboot');
  expect(await pressed).toBe('b restarted.');
});

test('Update now starts a run, and keeps the schedule', async () => {
  await sh(a, "robonet auto-update nodes --cron '0 2 29 2 *' --yes");
  expect(await press('autoupdate.schedule-nodes', {})).toBe('The update has started.');
  expect(await sh(a, 'robonet auto-update list --json')).toContain('0 2 29 2 *');
});
