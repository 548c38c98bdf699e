import { createHmac, hash } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { leaveSeedReport } from '#agent/platform/host/seed-report.ts';
import { NO_SETUP_CODE, offerSetup, setupCodeDigest, setupOffer } from '#agent/platform/host/setup-offer.ts';
import { eventually, featuresWith, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { Devices } from './devices.ts';
import { recoveryKeyOf } from './pairing.ts';
import { setupApplication } from './setup-application.ts';
import { Claims } from './setup-claim.ts';

// Nothing is installed or published on the machine that runs the tests.
hideFromAgents('systemd');
const features = featuresWith('ingress', ({ provides }) => ({ provides: { ...provides, setPage: () => undefined } }));

let mesh, card, second;
beforeAll(async () => {
  mesh = await startAgents(['a'], {
    features,
    outsiders: ['card', 'second'],
    settings: (name) => (name === 'second' ? { peers: ['127.0.1.1'] } : {}),
  });
  [card, second] = mesh.outsiders;
});
afterAll(() => mesh.stop());

async function browse({ code, on = card, address = '10.0.0.2', ...lan } = {}) {
  const platform = on.platform('ui');
  const neighbours = {
    isOnSubnet: (each) => each.startsWith('10.0.0.'),
    meshes: async () => [],
    isTaken: async (host) => host === 'printer.local',
    beginFounding: async () => true,
    endFounding: () => undefined,
    ...lan,
  };
  const claims = new Claims(platform, neighbours, code ? setupCodeDigest(code) : NO_SETUP_CODE);
  const application = await setupApplication(platform, claims, neighbours);
  return async (fields) => {
    const body = new URLSearchParams({ name: 'My flat', fingerprint: on.node.status().self.fingerprint, ...fields });
    const response = await application.request(
      '/',
      { method: 'POST', body },
      { incoming: { socket: { remoteAddress: address } } },
    );
    return (await response.text()).replace(/<style>.*<\/style>/s, '');
  };
}

// An unusable name is refused last, so a missing check leaves the card to the next test.
const UNUSABLE = { name: 'printer' };

test.each([
  ['from another subnet', { address: '10.0.1.2' }, UNUSABLE, 'only from its own network'],
  ['without its code', { code: '1234-5678' }, UNUSABLE, 'not the set-up code'],
  ["with another card's form", {}, { ...UNUSABLE, fingerprint: 'other' }, 'Another new machine'],
  ['under a name that is in use', {}, UNUSABLE, 'printer.local is already in use'],
  ["under the card's own name", {}, { name: 'Card' }, 'card.local is already in use'],
  ['under a name with markup', {}, { name: '<b>' }, 'contains &quot;&lt;&quot;'],
  ['while another card does', { beginFounding: async () => false }, {}, 'has just started a mesh'],
  [
    'beside a mesh that was not offered',
    { meshes: async () => [{ tag: 'f', title: 'of x' }] },
    {},
    'Join the mesh of x',
  ],
])('a card founds no mesh %s', async (_, options, fields, refusal) => {
  expect(await (await browse(options))(fields)).toContain(refusal);
  expect(card.node.status().mesh).toBeNull();
});

test('after five wrong codes, the right one must wait', async () => {
  const post = await browse({ code: '1234-5678' });
  for (const code of '12345') await post({ ...UNUSABLE, code });
  expect(await post({ ...UNUSABLE, code: '1234-5678' })).toContain('Too many wrong codes');
});

test('a card whose seed is unreadable cannot be claimed', async () => {
  leaveSeedReport(card.directory, { state: 'bad', reason: 'seed error, line 2' });
  expect.soft(await (await browse())(UNUSABLE)).toContain('seed error, line 2');
  rmSync(join(card.directory, 'seed.json'));
});

test('a card without a code closes a quarter of an hour after power-on', async () => {
  writeFileSync(join(card.directory, 'setup-opened'), String(uptime() - 901));
  expect(await (await browse())(UNUSABLE)).toContain('Switch it off and on');
});

test('a card that has asked to join cannot be claimed again, unless it is denied', async () => {
  const [{ node }] = mesh.agents;
  const { tag } = node.status().mesh;
  const post = await browse({ on: second, meshes: async () => [{ tag, title: 'home' }] });
  expect(await post({ join: tag })).toContain('Confirm it in your mesh');
  expect(await post(UNUSABLE)).toContain('already claimed');
  await eventually(() => node.deny(second.node.status().self.fingerprint, 'not mine'));
  await eventually(async () => expect(await post({ seen: tag })).toContain('Starting your mesh'));
});

test('of two browsers one gets the link, which makes it the admin even after a restart', async () => {
  const post = await browse({ code: 'abcd-5678', address: '10.0.1.2' });
  const pages = await Promise.all([post({ code: ' ABCD 5678' }), post({ code: 'abcd5678' })]);
  const [, code] = /http:\/\/my-flat\.local\S+#pair=([\w-]+)/.exec(pages[0]);
  expect(pages[1]).toContain('already claimed');
  const { stateDirectory } = card.platform('ui');
  offerSetup(stateDirectory, undefined);
  await card.stop();
  await card.start();

  const offer = (key, secret) => {
    const proof = createHmac('sha256', secret).update(key).digest('base64url');
    return eventually(() => new Devices(card.platform('ui')).offer(hash('sha256', code, 'base64url'), { key, proof }));
  };
  const key = recoveryKeyOf('owner');
  await offer(recoveryKeyOf('stranger'), 'guess');
  await offer(key, code);
  await eventually(() => expect(setupOffer(stateDirectory)).toBeUndefined());
  expect(await card.client.call('ui.status', {})).toMatchObject({
    url: 'https://my-flat.local',
    devices: [{ key, role: 'admin' }],
  });
});
