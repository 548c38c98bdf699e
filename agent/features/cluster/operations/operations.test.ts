/** The runner on three voters, with a kind whose steps the test decides. */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { features } from '#agent/features.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { isOperatorsChange } from '#agent/platform/definitions/definition-history.ts';
import { privateFile } from '#agent/platform/operations/private-data.ts';
import { digestOf, signOperation } from '#agent/platform/operations/signature.ts';
import { OPERATION_LIMITS } from '#agent/platform/operations/limits.ts';
import { Fault } from '#core/errors/fault.ts';
import { eventually, startAgents, untilLinked } from '#test/kit/agents.ts';
import { addOperator, growVoters } from '#test/kit/operators.ts';
import { followOperation, startOperation } from './public/client.ts';

/** By input: the steps, each a function of the context. */
const scripts = new Map();
/** As `NAME STEP on NODE`. */
const performed = [];
const cancelled = [];
const input = z.object({ name: z.string(), drills: z.array(z.string()).default([]), lock: z.string().optional() });

const kind = {
  name: 'trial.script',
  input,
  needsAdmin: true,
  patienceMs: 12_000,
  title: ({ name }) => `running ${name}`,
  locks: ({ name, lock }) => [lock ?? name],
  permits: ({ drills }, call) =>
    call.method === 'drill'
      ? call.input.nodes.every((node) => drills.includes(node))
      : call.method === 'trial.whoami' && call.input.permitted,
  approves: ({ name }, { writes }) => writes.every(({ key }) => key === `trial/approved/${name}`),
};
const open = { ...kind, name: 'trial.open', needsAdmin: false };
const local = { ...kind, name: 'trial.local', isLocal: true };
const strict = { ...kind, name: 'trial.strict', runsOn: () => aidOf(a), needsSignature: () => true };
const sealed = { ...kind, name: 'trial.sealed', runsOn: () => aidOf(c), privateDigest: () => digestOf('Quince') };
const stepsOf = (each) => ({
  kind: each,
  checkpoint: z.int(),
  ableNodes: async () => [aidOf(b)],
  observe: ({ checkpoint = 0 }) => checkpoint,
  nextStep: ({ name }, done) =>
    done < scripts.get(name).length
      ? { kind: 'step', step: done, text: `step ${done}` }
      : { kind: 'done', result: done },
  async perform(step, context) {
    await scripts.get(context.input.name)[step](context);
    performed.push(`${context.input.name} ${step} on ${context.platform.members.self().name}`);
    await context.save(step + 1);
  },
  onCancel: async ({ name }) => void cancelled.push(name),
});
const whoami = {
  summary: 'The caller.',
  access: 'work',
  touches: 'unprotected',
  input: z.object({ permitted: z.boolean(), acceptLosses: z.array(z.string()).optional() }),
  output: z.string(),
};
const trial = {
  name: 'trial',
  requires: [],
  backup: 'a test',
  contract: async () => ({ contract: { rpc: { 'trial.whoami': whoami } } }),
  service: async () => ({
    start: () => ({ rpc: { 'trial.whoami': (_, { principal }) => `${principal.name} ${principal.role}` } }),
  }),
  operationKinds: async () => ({ operations: [kind, open, local, strict, sealed].map(stepsOf) }),
};

let mesh;
let a, b, c;
let kim, lee, guest;
const aidOf = (agent) => agent.node.status().self.aid;
const apiOf = (operator, index = 0) => mesh.agents[index].platform('operations').as(operator.principalOn(index)).api;
const cancel = async (id, node) =>
  a
    .platform('operations')
    .as(await kim.signedOn(0))
    .api.call('operations.cancel', { id, node });
const find = async (id, agent = b) => (await agent.client.call('operations.list', {})).find((each) => each.id === id);
const reaches = (id, state, agent = b) =>
  eventually(async () => {
    const operation = await find(id, agent);
    expect(operation?.state).toBe(state);
    return operation;
  });
const problemsOn = (agent) =>
  agent
    .platform('status')
    .problems()
    .filter(({ code }) => code.startsWith('OPERATION_'));
/** A step that lasts until the test ends it, or the operation leaves the node. */
function gate() {
  const { promise, resolve } = Promise.withResolvers();
  const step = ({ signal }) =>
    new Promise((pass, fail) => {
      step.entered += 1;
      signal.addEventListener('abort', () => fail(signal.reason));
      void promise.then(pass);
    });
  return Object.assign(step, {
    entered: 0,
    pass: resolve,
    reached: () => eventually(() => expect(step.entered).toBeGreaterThan(0)),
  });
}
function begin(name, steps, { by = kim, on = 0, of = kind, acceptLosses, privateData, ...rest } = {}) {
  scripts.set(name, steps);
  return startOperation(apiOf(by, on), of, { name, ...rest }, { acceptLosses, privateData }, by.signer);
}
const asOperation = (agent, id) =>
  agent
    .platform('trial')
    .as({ kind: 'node', name: agent.name, node: aidOf(agent), role: 'user', proof: `operation:${id}` });
async function rewrite(agent, key, change) {
  const { value } = await agent.node.store.get(key);
  await agent.node.store.put(key, pack(change(unpack(value))));
}

beforeAll(async () => {
  mesh = await startAgents(['a', 'b'], { outsiders: ['c'], features: [...features, trial] });
  kim = await addOperator(mesh, 'kim', 'admin');
  lee = await addOperator(mesh, 'lee', 'admin');
  guest = await addOperator(mesh, 'guest', 'user');
  await growVoters(mesh, 3);
  [a, b, c] = mesh.agents;
});
// Some tests end by restarting a node.
beforeEach(() => untilLinked(mesh.agents));
afterEach(async () => {
  for (const { id, node } of await apiOf(kim).call('operations.list', {})) await cancel(id, node);
});
afterAll(() => mesh.stop());

describe('one signature', () => {
  test('gets the approval of three voters for the steps that follow from it', async () => {
    const drill = ({ callApproved }) => callApproved('drill', { nodes: mesh.agents.map(aidOf) });
    const write = async ({ platform, approved }) => {
      const { request } = await platform.store.requestApproval(
        { writes: [{ kind: 'put', key: 'approved/one', value: 1 }] },
        '',
      );
      await approved(request, { method: 'trial.write', input: {} });
    };
    const started = await begin('one', [drill, ({ emit }) => emit({ kind: 'line', text: 'half' }), write], {
      drills: mesh.agents.map(aidOf),
    });
    const seen = [];
    const note = (item) => void seen.push(item);
    const ended = await followOperation(apiOf(kim, 2), started, {
      onEvent: note,
      onState: () => undefined,
      onRequest: note,
    });
    expect(ended).toMatchObject({ state: 'done', result: 3, steps: 3, author: 'kim' });
    expect(seen).toEqual([{ kind: 'line', text: 'half' }]);
    expect(await c.node.store.get('trial/approved/one')).toBeDefined();
    expect(await c.node.store.get(`operations/trusted/intents/${started.id}`)).toBeUndefined();
  });

  test("gives an admin's rights on another node only to permitted calls, and no further losses", async () => {
    const wait = gate();
    const { id } = await begin('calls', [wait], { acceptLosses: ['volume one'] });
    const ask = (given) => asOperation(b, id).rpc.call('c', 'trial.whoami', given);
    expect(await ask({ permitted: true, acceptLosses: ['volume one'] })).toBe('kim admin');
    expect(await ask({ permitted: false })).toBe('b user');
    expect(await ask({ permitted: true, acceptLosses: ['volume two'] })).toBe('b user');
    wait.pass();
    await reaches(id, 'done', c);
    expect(await ask({ permitted: true })).toBe('b user');
  });

  test('gives the rights of an operation that cannot move only to its node', async () => {
    const { id } = await begin('pinned', [gate()], { of: strict });
    const ask = (agent) => asOperation(agent, id).rpc.call('c', 'trial.whoami', { permitted: true });
    expect([await ask(a), await ask(b)]).toEqual(['kim admin', 'b user']);
  });

  test('leaves a permitted request open if its kind wants a signature for it', async () => {
    const drills = mesh.agents.map(aidOf);
    const drill = ({ callApproved }) => callApproved('drill', { nodes: drills });
    const { id } = await begin('undetermined', [drill], { of: strict, drills });
    const kinds = [];
    for await (const item of apiOf(kim).stream('operations.follow', { id })) {
      kinds.push(item.kind);
      if (item.kind === 'sign') break;
    }
    expect(kinds.at(-1)).toBe('sign');
  });

  test('does not cover a call of the running node that does not follow from it', async () => {
    const { id } = await begin('wide', [({ callApproved }) => callApproved('drill', { nodes: [aidOf(c)] })], {
      drills: [aidOf(b)],
    });
    expect((await reaches(id, 'stopped')).error.code).toBe('RN-MESH-131');
  });

  test.each([
    ['another target', () => a.node.drill(mesh.agents.map(aidOf), ''), () => [aidOf(b), 'a', 'c']],
    ['a call that was not signed', () => a.node.drill(mesh.agents.map(aidOf), ''), () => mesh.agents.map(aidOf)],
    ['another command', () => a.node.setAdmission('open'), () => [aidOf(b)]],
    [
      'another key',
      () => a.node.store.requestApproval({ writes: [{ kind: 'put', key: 'kv/approved/x', value: pack(1) }] }, ''),
      () => [],
    ],
  ])('gets no approval for %s', async (name, request, nodes) => {
    let id;
    const forge = async ({ approved }) => {
      id = (await request()).request;
      await approved(id, { method: 'drill', input: { nodes: nodes() } });
    };
    await begin(name, [forge], { drills: [aidOf(b), 'a', 'c'] });
    await sleep(6_000);
    expect(c.node.highRiskRequest(id)).toMatchObject({ phase: 'open', given: 1 });
  });

  test('is void once a node has altered the input', async () => {
    const wait = gate();
    const { id } = await begin('altered', [wait, () => undefined]);
    await wait.reached();
    await rewrite(b, `operations/trusted/intents/${id}`, (intent) => ({ ...intent, acceptLosses: ['volume one'] }));
    await c.node.store.get('');
    expect(await asOperation(b, id).rpc.call('c', 'trial.whoami', { permitted: true })).toBe('b user');
    wait.pass();
    expect((await reaches(id, 'stopped')).error.message).toBe('its record is not what was signed');
    expect(performed).not.toContain('altered 1 on a');
  });

  test('cannot be replayed after the end', async () => {
    const wait = gate();
    const { id } = await begin('replayed', [wait]);
    const keys = ['intents', 'progress'].map((part) => `operations/trusted/${part}/${id}`);
    const copies = await Promise.all(keys.map((key) => b.node.store.get(key)));
    wait.pass();
    await reaches(id, 'done');
    await b.node.store.transact({ writes: copies.map(({ key, value }) => ({ kind: 'put', key, value })) });
    expect((await reaches(id, 'stopped')).error.message).toBe('its record is not what was signed');
    expect(wait.entered).toBe(1);
  });

  test('is deleted if a node hides its operation', async () => {
    const { id } = await begin('hidden', [gate()]);
    await b.node.store.delete(`operations/trusted/progress/${id}`);
    await eventually(async () => expect(await c.node.store.get(`operations/trusted/intents/${id}`)).toBeUndefined());
  });

  test("must be an admin's, and for this input", async () => {
    const start = async (signer, signed) => {
      const request = { kind: kind.name, input: { name: 'refused' }, acceptLosses: [] };
      const ticket = await b.client.call('operations.prepare', {});
      const signature = await signOperation(signer, ticket, { ...request, ...signed });
      return b.client.call('operations.start', { ...request, signature });
    };
    await expect(start(guest.signer, {})).rejects.toThrow('no longer an admin');
    await expect(start(kim.signer, { input: { name: 'other' } })).rejects.toThrow('not what was signed');
  });
});

describe('without a signature', () => {
  test('a member starts only the kinds that allow it, with its own rights', async () => {
    let caller;
    scripts.set('keyless', [
      async ({ platform }) => {
        caller = await platform.rpc.call('c', 'trial.whoami', { permitted: true });
      },
    ]);
    await expect(startOperation(b.client, kind, { name: 'keyless' }, {}, undefined)).rejects.toThrow('needs an admin');
    const request = { kind: kind.name, input: { name: 'keyless' } };
    await expect(b.platform('trial').rpc.call('c', 'operations.start-here', request)).rejects.toThrow('needs an admin');
    const { id, canMove } = await startOperation(b.client, open, { name: 'keyless' }, {}, undefined);
    await reaches(id, 'done');
    expect([caller, canMove]).toEqual(['b user', false]);
  });

  test('a member cannot make another node run its operation', async () => {
    const wait = gate();
    scripts.set('planted', [wait]);
    const { id } = await startOperation(b.client, open, { name: 'planted' }, {}, undefined);
    await wait.reached();
    await rewrite(b, `operations/trusted/progress/${id}`, (progress) => ({ ...progress, node: aidOf(c) }));
    expect((await reaches(id, 'stopped')).error.message).toMatch('not signed');
    expect(wait.entered).toBe(1);
  });

  test("a member cancels its own operation, and not an admin's", async () => {
    const { id } = await begin('others', [gate()]);
    await expect(b.client.call('operations.cancel', { id })).rejects.toThrow('only an admin may resume or cancel it');
    await expect(b.client.call('operations.cancel', { id, dryRun: true })).rejects.toThrow(
      'only an admin may resume or cancel it',
    );
    scripts.set('own', [gate()]);
    const own = await startOperation(b.client, open, { name: 'own' }, {}, undefined);
    await expect(c.client.call('operations.cancel', { id: own.id })).rejects.toThrow(
      'only an admin may resume or cancel it',
    );
    expect((await b.robonet(['operations', 'cancel', own.id, '--dry-run'])).out).toMatch('would end running own');
    expect((await b.robonet(['operations', 'cancel', own.id.slice(0, 6)])).out).toMatch('Ended running own.');
    await eventually(() => expect(cancelled).toContain('own'));
  });

  test('a local operation is listed, followed and cancelled from another node, and outlasts a restart', async () => {
    const wait = gate();
    const { id, node } = await begin('here', [() => undefined, wait], { of: local, on: 2 });
    await wait.reached();
    expect(await c.node.store.get(`operations/trusted/progress/${id}`)).toBeUndefined();
    await c.stop();
    await c.start();
    await eventually(() => expect(wait.entered).toBe(2));
    expect(performed.filter((each) => each.startsWith('here'))).toEqual(['here 0 on c']);
    await reaches(id, 'running', a);
    const following = a.robonet(['operations', 'follow', id]);
    await cancel(id, node);
    expect((await following).err).toMatch('running here was cancelled');
  });
});

test('refuses a second operation on the same lock from any node, but returns the running one for an identical request', async () => {
  const starts = [0, 1, 2].map((on) => begin(`rival ${on}`, [gate()], { on, lock: 'app notes' }));
  const results = await Promise.allSettled(starts);
  const [winner, ...rest] = results.filter(({ status }) => status === 'fulfilled').map(({ value }) => value);
  expect(rest).toEqual([]);
  for (const { reason } of results.filter(({ status }) => status === 'rejected'))
    expect(reason.message).toBe(`${winner.title} is under way`);
  await expect(begin('all', [], { lock: 'app *' })).rejects.toThrow('is under way');
  expect((await begin(winner.input.name, [gate()], { lock: 'app notes' })).id).toBe(winner.id);
});

test('a failed step is one problem, whose command continues the operation', async () => {
  let isBroken = true;
  const flaky = () => (isBroken ? Promise.reject(new Fault('RN-CLI-001', 'the disk is full')) : undefined);
  const { id } = await begin('broken', [() => undefined, flaky]);
  await reaches(id, 'stopped', c);
  const { problems } = await c.client.call('status', {});
  const [problem, ...more] = problems.filter(({ code }) => code.startsWith('OPERATION_'));
  expect([problem.text, more]).toEqual(['running broken has stopped: the disk is full', []]);
  expect(await asOperation(b, id).rpc.call('c', 'trial.whoami', { permitted: true })).toBe('b user');
  isBroken = false;
  await apiOf(kim, 2).call(problem.remedies[0].method, problem.remedies[0].input);
  await reaches(id, 'done', c);
  expect(performed.filter((each) => each.startsWith('broken'))).toEqual(['broken 0 on a', 'broken 1 on a']);
  expect(problemsOn(c)).toEqual([]);
});

test('a signature that a caller without a key passes on starts an operation like any other', async () => {
  scripts.set('relayed', [() => Promise.reject(new Fault('RN-CLI-001', 'no'))]);
  const { id } = await startOperation(b.client, kind, { name: 'relayed' }, {}, kim.signer);
  expect(await reaches(id, 'stopped', c)).toMatchObject({ author: 'kim' });
  expect(problemsOn(c).map(({ code }) => code)).toEqual(['OPERATION_STOPPED']);
});

test('a newer operation cancels the stopped one that it replaces', async () => {
  const old = await begin('older', [() => Promise.reject(new Fault('RN-CLI-001', 'no'))], { lock: 'app wiki' });
  await reaches(old.id, 'stopped');
  await begin('newer', [], { lock: 'app wiki' });
  await reaches(old.id, 'cancelled');
});

test('an operation on one app leaves a stopped one on all apps', async () => {
  const whole = await begin('whole', [() => Promise.reject(new Fault('RN-CLI-001', 'no'))], { lock: 'app *' });
  await reaches(whole.id, 'stopped');
  await reaches((await begin('part', [], { lock: 'app wiki' })).id, 'done');
  expect((await find(whole.id, a)).state).toBe('stopped');
});

test('a step that a node does not answer is repeated, and reported once it is stuck', async () => {
  let isOff = true;
  const { id } = await begin('patient', [
    () => (isOff ? Promise.reject(new Fault('RN-MESH-021', 'shed is off')) : undefined),
  ]);
  await eventually(() => expect(problemsOn(c).map(({ code }) => code)).toEqual(['OPERATION_STUCK']));
  // The cause is written once, after this kind's short time limit has passed. Later retries write nothing.
  await sleep(2 * OPERATION_LIMITS.obstacleMs);
  const { revision } = await find(id);
  await sleep(35_000);
  expect((await find(id)).revision).toBe(revision);
  isOff = false;
  await reaches(id, 'done');
});

test('a child has the locks and rights of its parent, and ends with it', async () => {
  const wait = gate();
  let caller;
  const ask = async ({ platform }) => {
    caller = await Promise.all([true, false].map((permitted) => platform.rpc.call('c', 'trial.whoami', { permitted })));
  };
  scripts.set('child', [ask, wait]);
  let child;
  const spawn = async ({ platform, principal }) => {
    child = await (
      await platform.use('operations')
    ).start({ kind: kind.name, input: { name: 'child', lock: 'parent' } }, principal);
  };
  const { id } = await begin('parent', [spawn, gate()]);
  await wait.reached();
  expect(caller).toEqual(['kim admin', 'a user']);
  await apiOf(kim).call('operations.cancel', { id });
  await reaches(child.id, 'cancelled');
});

test('another node continues a signed operation whose node has stopped', async () => {
  const wait = gate();
  const { id } = await begin('moved', [() => undefined, wait], { on: 2 });
  await wait.reached();
  await c.stop();
  await eventually(() => expect(wait.entered).toBe(2));
  await c.start();
  await sleep(3_000);
  wait.pass();
  await reaches(id, 'done');
  expect(performed.filter((each) => each.startsWith('moved'))).toEqual([
    'moved 0 on c',
    expect.stringMatching(/1 on [ab]$/),
  ]);
  expect(wait.entered).toBe(2);
});

test('status offers the end of an operation that cannot leave its stopped node', async () => {
  const { id } = await begin('tied', [gate()], { on: 2, privateData: 'key' });
  await c.stop();
  await eventually(async () => expect((await a.robonet(['status'])).out).toContain(`operations cancel ${id}`));
  await cancel(id);
  expect(problemsOn(a)).toEqual([]);
  await c.start();
  await reaches(id, 'cancelled', c);
});

describe('private data with a signed digest', () => {
  const fileOn = (agent, id) => privateFile(agent.platform('operations'), id).path;

  test('lets only its standby continue, stays sealed, and is deleted at the end', async () => {
    const wait = gate();
    let seen;
    const read = ({ privateData }) => {
      seen = privateData;
    };
    const { id } = await begin('sealed', [wait, read], { of: sealed, on: 2, privateData: 'Quince' });
    const ask = (agent) => asOperation(agent, id).rpc.call('a', 'trial.whoami', { permitted: true });
    const holders = () => mesh.agents.filter((agent) => existsSync(fileOn(agent, id))).map(({ name }) => name);
    await wait.reached();
    expect(holders()).toEqual(['b', 'c']);
    expect(readFileSync(fileOn(b, id), 'utf8')).not.toContain('Quince');
    expect([await ask(b), await ask(c)]).toEqual(['b user', 'kim admin']);
    await c.stop();
    await eventually(() => expect(wait.entered).toBe(2));
    await c.start();
    await eventually(async () => expect([await ask(b), await ask(c)]).toEqual(['kim admin', 'c user']));
    wait.pass();
    expect([(await reaches(id, 'done')).nodeName, seen]).toEqual(['b', 'Quince']);
    await eventually(() => expect(holders()).toEqual([]));
  });

  test('is refused if it differs, by its node and by a standby', async () => {
    const refusal = 'its private data is not what was signed';
    await expect(begin('other', [], { of: sealed, on: 2, privateData: 'Medlar' })).rejects.toThrow(refusal);
    const request = { kind: sealed.name, input: { name: 'other' }, acceptLosses: [] };
    const signature = await signOperation(kim.signer, await c.client.call('operations.prepare', {}), request);
    const send = (copy) => {
      const upload = [Buffer.from(JSON.stringify({ ...request, signature, ...copy }))];
      return Array.fromAsync(c.platform('operations').streams.open('b', 'operations.stand-by', {}, { upload }));
    };
    await expect(send({ privateData: 'Medlar'.repeat(100_000) })).rejects.toThrow(refusal);
    await expect(send({ privateData: 'Quince', input: { name: 'third' } })).rejects.toThrow('its record is not');
    expect(existsSync(fileOn(b, signature.id))).toBe(false);
  });
});

test("a definition that an operation writes without a session token is its admin's on every node", async () => {
  const wait = gate();
  let author;
  const write = ({ platform, principal }) => {
    author = platform.authority.sign(principal, 'one');
  };
  scripts.set('author', [write, wait]);
  const { id } = await startOperation(b.client, kind, { name: 'author' }, {}, kim.signer);
  await wait.reached();
  await c.node.store.get('');
  const judge = c.platform('trial');
  expect([author.session, isOperatorsChange(judge, author, 'one')]).toEqual([undefined, true]);
  wait.pass();
  await reaches(id, 'done', c);
  expect(judge.authority.rightsOf(author, 'one')).toMatchObject({ role: 'admin', isVerified: true });
  expect(isOperatorsChange(judge, author, 'one')).toBe(false);
});

test("an operation stops in mid-step when its author is revoked, and a revocation's client may leave at once", async () => {
  const wait = gate();
  const { id } = await begin('revoked', [wait], { by: lee, on: 1 });
  await wait.reached();
  const { revocation } = await import('./public/revocation.ts');
  const operator = { name: 'lee', role: 'admin', key: lee.key };
  await startOperation(apiOf(kim), revocation, { operator, adoptions: [] }, {}, kim.signer);
  expect((await reaches(id, 'stopped')).error.message).toBe('lee is no longer an operator');
  await expect(apiOf(kim).call('operations.resume', { id })).rejects.toThrow('no longer an admin');
  expect(problemsOn(b)[0].remedies.map(({ method }) => method)).toEqual(['operations.cancel']);
});
