import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { DNS_SECRET } from './public/https.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { protect } from '#agent/platform/definitions/protected-services.ts';
import { constrainedAuthority, issueCertificate } from '#agent/platform/http/certificate.ts';
import { eventually, startAgents, untilLinked } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { publicationOf } from './public/publication.ts';
import { Directory, subjectOf } from './directory.ts';
import { MeshKeys } from './mesh-keys.ts';

let mesh;
let voter;
let member;
beforeAll(async () => {
  mesh = await startAgents(['voter', 'member']);
  [voter, member] = mesh.agents;
  // These agents must open no port of this machine.
  expect((await voter.robonet(['config', 'set', 'ingress.proxy', 'false', '--yes'])).code).toBe(0);
  await eventually(() => expect(member.platform('ingress').config.raw('proxy')).toBe(false));
});
afterAll(() => mesh.stop());

const run = (spec) =>
  member.client.call('services.apply', { name: 'other', spec: { command: ['true'], replicas: 0, ...spec } });
const add = (name) => member.client.call('ingress.add', { name, port: 8081, on: [] });

test("a member cannot change another's name, or take one that has a certificate", async () => {
  const { store, authority, members } = voter.platform('ingress');
  const record = { port: 9_000, on: [members.self().aid] };
  const author = authority.sign(authority.ofClient(undefined, undefined), subjectOf('s3', record));
  await store.put('trusted/names/s3', { ...record, author });
  await expect(add('s3')).rejects.toThrow('voter added s3.local');
  await expect(member.client.call('ingress.remove', { name: 's3' })).rejects.toThrow('voter added s3.local');
  await voter.client.call('ingress.remove', { name: 's3' });

  const name = 'https-bank';
  const readers = await voter.client.call('secrets.readers', { name, nodes: ['voter'] });
  await voter.client.call('secrets.set', { name, envelope: seal(name, 'a certificate', readers) });
  await eventually(async () => expect(await member.client.call('secrets.list', {})).toHaveLength(1));
  await expect(add('bank')).rejects.toThrow('has a certificate');
  await expect(run({ port: 9_001, publish: { name: 'bank' } })).rejects.toThrow('has a certificate');
});

test("a member cannot change an admin's name after the node through which it was added has been removed", async () => {
  const other = await startAgents(['first', 'second', 'gone'], { join: 'token' });
  onTestFinished(() => other.stop());
  const [first, second, gone] = other.agents;
  expect((await first.robonet(['config', 'set', 'ingress.proxy', 'false', '--yes'])).code).toBe(0);
  const admin = await (await addOperator(other, 'ada', 'admin')).signedOn(2);
  const record = { port: 9_000, on: [first.platform('ingress').members.self().aid] };
  const author = gone.platform('ingress').authority.sign(admin, subjectOf('s3', record));
  await first.platform('ingress').store.put('trusted/names/s3', { ...record, author });
  await first.node.verify(second.node.status().self.aid);
  await gone.stop();
  const { code, err } = await first.robonet(['node', 'forget', 'gone', '--yes']);
  expect(code, err).toBe(0);
  await eventually(() => expect(second.platform('ingress').members.list()).toHaveLength(2));
  // An agent caches a valid signature until it restarts.
  await second.stop();
  await second.start();
  await untilLinked([first, second]);
  await expect(second.client.call('ingress.add', { name: 's3', port: 8081, on: [] })).rejects.toThrow('ada added s3');
  await expect(second.client.call('ingress.remove', { name: 's3' })).rejects.toThrow('ada added s3');
});

test('a member cannot take ports 80 and 443, or a way to a protected service, also while that is stopped', async () => {
  const services = voter.platform('services');
  await voter.client.call('services.apply', { name: 'vault', spec: { command: ['true'], replicas: 0, port: 8081 } });
  const key = 'trusted/definitions/vault';
  const { value } = await services.store.get(key);
  await services.store.put(key, { ...value, spec: { ...value.spec, publish: { address: '192.0.2.9' } } });
  await protect(services, 'vault');
  await voter.client.call('services.stop', { name: 'vault' });

  for (const spec of [{ port: 80 }, { port: 443 }, { port: 9_001, publish: { ports: [{ port: 80, target: 9_001 }] } }])
    await expect(run(spec)).rejects.toThrow('all names share port');
  await expect(run({ port: 8081 })).rejects.toThrow('vault is protected');
  for (const publish of [
    { name: 'vault' },
    { domains: ['vault.internal'] },
    { address: '192.0.2.9' },
    { http: 8081 },
    { ports: [{ port: 9_002, target: 8081 }] },
  ])
    await expect(run({ port: 9_001, publish })).rejects.toThrow('vault is protected');
  await expect(add('open')).rejects.toThrow('protected service');
  expect((await run({ port: 9_001 })).change).toBe('created');
});

test("a member's DNS script waits for a person, who is told that it runs as root", async () => {
  const domain = {
    domain: 'home.test',
    provider: 'script',
    endpoint: '/bin/true',
    directory: 'https://127.0.0.1:1/',
    record: 'manual',
  };
  await expect(member.platform('ingress').store.put('approved/https/domain', domain)).rejects.toThrow(/approv/);
  const { request } = await member.client.call('ingress.set-https', { domain });
  await eventually(async () => expect((await voter.robonet(['requests'])).out).toContain('run /bin/true as root'));
  expect((await voter.robonet(['deny', request])).code).toBe(0);
  expect((await voter.client.call('ingress.https', {})).domain).toBeNull();
});

test('no definition takes a host of the web page or of a protected service', () => {
  const directory = Object.defineProperty(new Directory(member.platform('ingress')), 'domain', {
    value: { value: { domain: 'home.test' } },
  });
  directory.page = { name: 'home' };
  directory.services = [
    publicationOf('home', {}, true),
    publicationOf('first', { name: 'vault' }, true),
    publicationOf('other', { domains: ['home.internal', 'home.home.test', 'vault.home.test', 'own.test'] }, true),
    publicationOf('vault', { domains: ['pass.home.test'] }, true),
  ];
  expect(directory.publications()).toMatchObject([
    { service: 'vault', domains: ['pass.home.test'] },
    { service: 'other', domains: ['own.test'] },
  ]);
});

test('a node takes only the certificate that a reader of the token announced', async () => {
  const root = constrainedAuthority(['home.test']);
  const [real, forged] = [0, 1].map(() => issueCertificate(root.cert + root.key, ['*.home.test'], Date.now()));
  for (const [agent, { cert }, generation] of [
    [voter, real, 1],
    [member, forged, 2],
  ]) {
    const { store, members } = agent.platform('ingress');
    await store.put(`nodes/${members.self().aid}/renewal`, {
      revision: 1,
      issued: { fingerprint: new X509Certificate(cert).fingerprint256, generation },
    });
  }
  let offered = forged;
  const rpc = { call: async () => ({ pem: offered.cert + offered.key, order: '' }) };
  const keys = new MeshKeys(
    Object.create(member.platform('ingress'), { rpc: { value: rpc } }),
    { domain: { value: { domain: 'home.test' } }, online: () => [] },
    { readers: (name) => (name === DNS_SECRET ? [voter.platform('ingress').members.self().aid] : []) },
  );
  await keys.fetch();
  expect(keys.get('domain')).toBeUndefined();
  offered = real;
  await keys.fetch();
  expect(keys.get('domain').pem).toContain(real.cert);
});

test('the local certificate stays while the web page needs it', async () => {
  await voter.client.call('ingress.set-https', { local: { certificate: constrainedAuthority(['local']).cert } });
  await eventually(async () => expect((await voter.client.call('ingress.https', {})).local).not.toBeNull());
  await voter.client.call('ui.enable', { name: 'home' });
  await eventually(async () => expect((await voter.client.call('ui.status', {})).url).not.toBeNull());
  expect((await voter.robonet(['https', 'off', 'local'])).err).toContain('needs the local certificate');
  await voter.robonet(['ui', 'disable']);
  expect((await voter.robonet(['https', 'off', 'local'])).out).toContain('certificate is off');
});
