/** What ends with a right, and what one node's changes leave behind, on real agents. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { approvalSubject } from '#agent/features/work/workflows/gates.ts';
import { delegationOf, signOperation } from '#agent/platform/operations/signature.ts';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { startWebhook } from '#test/kit/webhook.ts';

let mesh: TestAgents;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
}, 120_000);
afterAll(() => mesh.stop());

const attic = (feature = 'workflows') => mesh.agents[0].platform(feature);
/** The API for the user of a node's socket, who has no key. */
const keyless = (index: number) => mesh.agents[index].client;
const codes = () =>
  attic()
    .problems()
    .map(({ code }) => code);
const events = () => mesh.agents[0].node.recentEvents(200).map(({ text }) => text);
const ended = async (run: string) =>
  (await Array.fromAsync(attic().api.stream('workflows.watch', { run, endOnly: true })))[0];
const invites = (name: string, label: string) => ({
  name,
  steps: { a: { call: 'invite', with: { role: 'member', uses: 1, expiresInMs: 60_000, label } } },
});
const settings = (receivers: object[], source = '') => ({
  rules: [],
  disabled: [],
  receivers,
  repeatMs: 3_600_000,
  source,
});

function file(name: string, content: object): string {
  writeFileSync(join(mesh.folder, name), JSON.stringify(content));
  return join(mesh.folder, name);
}

async function setSecret(name: string, value: string): Promise<void> {
  const readers = await keyless(0).call('secrets.readers', { name, nodes: ['attic'], all: false });
  const { request } = await keyless(0).call('secrets.set', { name, envelope: seal(name, value, readers) });
  await attic().approvals.settled(request);
}

describe('authority', { timeout: 120_000 }, () => {
  it("believes an operator's name only from the node that they signed for", async () => {
    const principal = await (await addOperator(mesh, 'ada', 'user')).signedOn(1);
    const [own, other] = mesh.agents.map(({ node }) => node.status().self.aid);
    const { authority } = attic();
    expect(authority.ofPeer(other, principal.proof)).toMatchObject({ kind: 'operator', name: 'ada', role: 'user' });
    for (const [from, proof] of [
      [own, principal.proof],
      [other, principal.proof.replace(/\.\d/, '.9')],
      [other, '[null]'],
      [other, 7],
    ])
      expect(authority.ofPeer(from, proof).kind).toBe('node');
    const author = mesh.agents[1].platform('workflows').authority.sign(principal, 'one');
    expect(authority.rightsOf(author, 'one')).toEqual({ role: 'user', ended: null, isVerified: true });
    expect(authority.rightsOf(author, 'another').role).toBeNull();
    expect(authority.rightsOf({ ...author, name: 'root' }, 'one').role).toBeNull();
  });

  it("lends no admin's rights to a member that starts, cancels or approves a workflow", async () => {
    const steps = { grant: { operation: 'tasks.revoke-skill', on: 'attic', with: { skill: '${{ inputs.skill }}' } } };
    await keyless(0).call('workflows.apply', { definition: { name: 'lend', inputs: { skill: 'a' }, steps } });
    const { id, origin } = await keyless(1).call('workflows.run', { workflow: 'lend', inputs: { skill: 'b' } });
    expect(origin).toBe(mesh.agents[1].node.status().self.aid);
    await eventually(() => expect(mesh.agents[0].node.status().approvals).toMatchObject([{ phase: 'open' }]));
    await keyless(1).call('workflows.cancel', { run: id });
    expect((await ended(id)).state).toBe('cancelled');
    // With the admin's key, the same command needs nobody else.
    expect(await mesh.agents[1].robonet(['workflow', 'run', 'lend', '--input', 'skill=b'])).toMatchObject({ code: 0 });

    const gate = { name: 'gate', steps: { ask: { approval: 'Go?', compensate: invites('', 'undo').steps.a } } };
    const run = (await keyless(0).call('workflows.run', { workflow: gate })).id;
    await eventually(async () => expect(await keyless(1).call('workflows.approvals', {})).toHaveLength(1));
    for (const method of ['workflows.approve', 'workflows.cancel'])
      await expect(keyless(1).call(method, { run })).rejects.toMatchObject({ code: 'RN-MESH-131' });
    await keyless(0).call('workflows.approve', { run });
  });

  it("runs an admin's step after an approval only if an admin signed it", async () => {
    const gated = (label: string) => ({
      name: 'gated',
      steps: { ask: { approval: 'Go?' }, act: { ...invites('', label).steps.a, after: ['ask'] } },
    });
    const waiting = async (label: string) => {
      const run = await keyless(0).call('workflows.run', { workflow: gated(label) });
      await eventually(async () =>
        expect(await keyless(1).call('workflows.approvals', {})).toMatchObject([{ run: run.id }]),
      );
      return run;
    };
    const { id, version } = await waiting('forged');
    const { store, rpc, authority } = mesh.agents[1].platform('workflows');
    const activity = invites('', 'forged').steps.a;
    const request = {
      run: id,
      key: 'early',
      number: 1,
      version,
      step: 'act',
      role: 'main',
      activity,
      reason: '',
      timeoutMs: 60_000,
      waitMs: 10_000,
    };
    expect((await rpc.call('attic', 'workflows.attempt', request, { timeoutMs: 30_000 })).outcome.error).toContain(
      'no admin has signed',
    );
    const author = authority.sign(authority.ofClient(undefined, undefined), approvalSubject(id, 'ask'));
    await store.put(`trusted/decisions/${id}/ask`, { approved: true, by: 'root', author });
    expect((await ended(id)).steps[1]).toMatchObject({
      state: 'failed',
      note: expect.stringContaining('no admin has signed'),
    });

    const delegated = await waiting('forged');
    const name = 'noor';
    const { signer } = await addOperator(mesh, name, 'admin');
    const ticket = await keyless(1).call('operations.prepare', {});
    const order = { kind: 'apply.file', input: null, acceptLosses: [] };
    const signature = await signOperation(signer, ticket, order);
    const operation = { id: ticket.id, delegation: delegationOf(signature, ticket, order) };
    const subject = approvalSubject(delegated.id, 'ask');
    const byOperation = authority.sign({ kind: 'operator', name, key: signature.key, operation }, subject);
    expect(attic().authority.rightsOf(byOperation, subject).role).toBe('admin');
    await store.put(`trusted/decisions/${delegated.id}/ask`, { approved: true, by: name, author: byOperation });
    expect((await ended(delegated.id)).steps[1].note).toContain('no admin has signed');

    const signed = await waiting('signed');
    expect(await mesh.agents[1].robonet(['workflow', 'approve', signed.id])).toMatchObject({ code: 0 });
    expect((await ended(signed.id)).state).toBe('succeeded');
    expect((await ended((await keyless(0).call('workflows.retry', { run: signed.id, from: 'act' })).id)).state).toBe(
      'succeeded',
    );
    expect((await keyless(0).call('invitations', {})).map(({ label }) => label)).not.toContain('forged');
  });

  it("cancels a revoked operator's running task, and nobody else's", async () => {
    const lou = await addOperator(mesh, 'lou', 'user');
    const { api } = attic().as(await lou.signedOn(0));
    const order = {
      command: ['sleep', '600'],
      environment: {},
      on: 'shed',
      needs: '',
      prefers: '',
      owner: 'lou',
      timeoutMs: 600_000,
      memoryBytes: 2 ** 26,
    };
    const start = async (client) =>
      (await client.call('run', { ...order, priority: 'normal', repeatable: false, input: false, dryRun: false })).task
        .id;
    const stateOf = async (task: string) => (await keyless(0).call('task-read', { task, offset: 0, waitMs: 0 })).task;
    const id = await start(api);
    const others = await start(keyless(0));
    // Without a signature, as after a long wait in the queue, only the submitting node knows whose task it is.
    const unsigned = await start(attic().as(lou.principalOn(0)).api);
    await eventually(async () => expect(await stateOf(id)).toMatchObject({ state: 'running' }));
    await mesh.agents[0].robonet(['operator', 'revoke', 'lou']);
    await eventually(async () =>
      expect(await stateOf(id)).toMatchObject({ state: 'cancelled', reason: 'lou is no longer an operator' }),
    );
    await eventually(async () => expect(await stateOf(unsigned)).toMatchObject({ state: 'cancelled' }));
    expect(await stateOf(others)).toMatchObject({ state: 'running' });
    await keyless(0).call('task-cancel', { task: others });
  });

  it("ends a revoked admin's triggers, receivers and keys, lists them, and lets another admin adopt them", async () => {
    const { api } = attic().as((await addOperator(mesh, 'kim', 'admin')).principalOn(0));
    await api.call('workflows.apply', {
      definition: { ...invites('cards', 'by-kim'), triggers: [{ file_stored: 'cards/' }, { cron: '0 3 1 1 *' }] },
    });
    await api.call('alerts.apply', {
      settings: settings([{ kind: 'command', command: ['true'], severity: 'critical' }]),
    });
    const { urls, token } = await api.call('metrics.serve', {
      listen: { host: '127.0.0.1', port: 0, tls: 'off', allowedHosts: [] },
    });
    const scrape = async (bearer: string) =>
      (await fetch(new URL('/metrics', urls[0]), { headers: { authorization: `Bearer ${bearer}` } })).status;
    expect(await scrape(token)).toBe(200);
    const s3 = await api.call('s3.enable', { listen: { host: '127.0.0.1', port: 0, tls: 'off', allowedHosts: [] } });

    const { err } = await mesh.agents[0].robonet(['operator', 'revoke', 'kim']);
    for (const what of ['workflow cards', 'the delivery of alerts', 'endpoint', 'S3 credentials'])
      expect(err).toContain(what);
    expect(codes()).toEqual(expect.arrayContaining(['WORKFLOW_SUSPENDED', 'ALERT_RECEIVERS_SUSPENDED']));
    expect(
      (await keyless(0).call('workflows.list', {})).workflows.find(({ name }) => name === 'cards').nextAt,
    ).toBeNull();
    expect((await keyless(0).call('alerts.rules', {})).suspended).toContain('kim');
    expect(await scrape(token)).toBe(401);
    const client = new S3Client({ endpoint: s3.urls[0], region: 'us-east-1', credentials: { ...s3 } });
    await expect(client.send(new ListBucketsCommand())).rejects.toThrow('The credentials have ended');
    expect((await mesh.agents[0].robonet(['store', 's3', '--dry-run'])).out).toContain('replace the credentials');
    client.destroy();
    expect((await keyless(0).call('s3.enable', {})).secretAccessKey).not.toBe(s3.secretAccessKey);
    expect(codes()).not.toContain('S3_CREDENTIALS_ENDED');
    expect(await scrape((await keyless(0).call('metrics.endpoint', {})).token)).toBe(200);

    const cursor = () => attic().store.local.list('trusted/cursors/cards/').entries[0].value.seen;
    await attic().api.call('objects.put', { name: 'cards/one' }, { body: Readable.from([Buffer.from('x')]) });
    await eventually(() => expect(cursor()).toHaveLength(1));
    expect((await keyless(0).call('workflows.list', { name: 'cards' })).runs).toEqual([]);

    for (const words of [
      ['workflow', 'adopt', 'cards'],
      ['alerts', 'adopt'],
    ])
      expect(await mesh.agents[0].robonet(words)).toMatchObject({ code: 0 });
    expect(codes().filter((code) => code.endsWith('SUSPENDED'))).toEqual([]);
    await attic().api.call('objects.put', { name: 'cards/two' }, { body: Readable.from([Buffer.from('x')]) });
    await eventually(async () =>
      expect((await keyless(0).call('invitations', {})).map(({ label }) => label)).toContain('by-kim'),
    );
  });

  it("restores and reverts one node's changes, and names it in the timeline", async () => {
    const node = mesh.agents[1].node.status().self.aid;
    const sleeps = (name: string, seconds: number) => ({ name, steps: { a: { sleep: seconds } } });
    const saved = async () =>
      Object.fromEntries(
        (await keyless(0).call('workflows.list', {})).workflows.map(({ name, version }) => [name, version]),
      );
    for (const name of ['edited', 'removed']) await keyless(0).call('workflows.apply', { definition: sleeps(name, 1) });
    await keyless(0).call('alerts.apply', { settings: settings([], 'mine') });
    const before = await saved();
    const since = Date.now();
    for (let seconds = 2; seconds < 16; seconds += 1)
      await keyless(1).call('workflows.apply', { definition: sleeps('edited', seconds) });
    await keyless(1).call('workflows.apply', { definition: sleeps('added', 1) });
    await keyless(1).call('workflows.remove', { name: 'removed' });
    await keyless(1).call('alerts.apply', { settings: settings([], 'theirs') });
    await eventually(() =>
      expect(events()).toEqual(
        expect.arrayContaining([
          'workflow removed was removed by shed',
          'the alert rules and receivers were replaced by shed',
        ]),
      ),
    );

    for (const [dryRun, workflows, rules] of [
      [true, 3, 1],
      [false, 3, 1],
      [false, 0, 0],
    ]) {
      expect(await keyless(0).call('workflows.revert-node', { node, since, dryRun })).toMatchObject({
        reverted: workflows,
        skipped: 0,
      });
      expect(await keyless(0).call('alerts.revert-node', { node, since, dryRun })).toMatchObject({
        reverted: rules,
        skipped: 0,
      });
    }
    expect(await saved()).toEqual(before);
    expect((await keyless(0).call('alerts.source', {})).source).toBe('mine');

    await keyless(1).call('workflows.remove', { name: 'removed' });
    for (const words of [
      ['workflow', 'restore', 'removed'],
      ['alerts', 'restore'],
    ])
      expect(await mesh.agents[0].robonet(words)).toMatchObject({ code: 0 });
    expect(await saved()).toEqual(before);
    expect((await keyless(0).call('alerts.source', {})).source).toBe('theirs');

    const silenced = { node, since: Date.now() };
    const { id } = await keyless(1).call('alerts.silence', { forMs: 300 * 86_400_000 });
    await eventually(() =>
      expect([events(), codes()]).toEqual([
        expect.arrayContaining([`silence ${id} of alerts was started by shed`]),
        expect.arrayContaining(['ALERT_SILENCE']),
      ]),
    );
    expect(await keyless(0).call('alerts.revert-node', silenced)).toMatchObject({ reverted: 1, skipped: 0 });
    expect((await keyless(0).call('alerts.list', {})).silences).toEqual([]);

    const request = { node, since: Date.now() };
    await mesh.agents[1].platform('workflows').store.delete('trusted/saved/edited');
    await mesh.agents[1].platform('alerts').store.delete('trusted/settings/current');
    for (const feature of ['workflows', 'alerts'])
      expect(await keyless(0).call(`${feature}.revert-node`, request)).toMatchObject({ reverted: 1, skipped: 0 });
    expect(events()).toContain('workflow edited was removed by shed');
    expect([await saved(), (await keyless(0).call('alerts.source', {})).source]).toEqual([before, 'theirs']);
  });

  it('sends a secret only to an approved receiver, also if a member writes the key itself', async () => {
    const webhook = await startWebhook();
    await setSecret('db', 'db-password-4711');
    const wanted = settings([{ kind: 'webhook', url: webhook.url, secret: 'db', severity: 'critical' }]);
    const { request } = await keyless(1).call('alerts.apply', { settings: wanted });
    expect((await keyless(1).call('request', { request })).phase).toBe('open');
    await keyless(1).call('approvals.cancel', { request });
    await mesh.agents[1].platform('alerts').store.put('trusted/settings/current', wanted);
    expect((await mesh.agents[1].robonet(['alerts', 'test'])).out).toContain('was not approved');
    expect(webhook.requests).toEqual([]);

    const path = file('alerts.yaml', { receivers: [{ webhook: webhook.url, secret: 'db' }] });
    expect(await mesh.agents[1].robonet(['alerts', 'apply', path])).toMatchObject({ code: 0 });
    await keyless(0).call('alerts.notify', { source: 'test', summary: 'again', severity: 'critical' });
    await eventually(() => expect(webhook.requests[0].headers.authorization).toBe('Bearer db-password-4711'));

    const span = { node: mesh.agents[1].node.status().self.aid, since: Date.now() };
    await keyless(1).call('alerts.apply', { settings: settings([]) });
    for (const dryRun of [true, false])
      expect(await keyless(0).call('alerts.revert-node', { ...span, dryRun })).toMatchObject({
        reverted: 1,
        skips: [{ reason: expect.stringContaining('robonet alerts adopt') }],
      });
    expect(codes()).toContain('ALERT_RECEIVERS_SUSPENDED');
    expect(await mesh.agents[0].robonet(['alerts', 'adopt'])).toMatchObject({ code: 0 });
    await eventually(() => expect(codes()).not.toContain('ALERT_RECEIVERS_SUSPENDED'));
    webhook.close();
  });

  it('warns of a receiver whose secret is not set', async () => {
    const path = file('unset.yaml', { receivers: [{ webhook: 'http://127.0.0.1:1/', secret: 'absent' }] });
    expect(await mesh.agents[1].robonet(['alerts', 'apply', path, '--dry-run'])).toMatchObject({
      code: 0,
      err: expect.stringContaining('the secret absent is not set'),
    });
  });

  it('masks a replaced secret after a restart, and lists it when its node leaves', async () => {
    await setSecret('db', 'db-password-4712');
    await mesh.agents[0].stop();
    await mesh.agents[0].start();
    await eventually(() => expect(attic().redactor.mask('db-password-4711 db-password-4712')).toBe('*** ***'));
    const dependants = await keyless(1).call('approvals.all-dependants', {
      node: mesh.agents[0].node.status().self.aid,
    });
    expect(dependants).toContainEqual(
      expect.objectContaining({ what: expect.stringContaining('secret db'), ends: false }),
    );
  });
});
