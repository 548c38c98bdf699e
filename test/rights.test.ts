/**
 * Every principal against every method, directly and through each feature that can call another. The contracts supply the methods, and
 * test/rights/FEATURE.txt says who may call each. Real agents run; only an input of `{ probe: true }` stops short of the real handler.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import * as z from 'zod';
import { features as builtIn } from '#agent/features.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import { addOperator, growVoters } from '#test/kit/operators.ts';
import { DEVICE_METHODS } from '#agent/features/interfaces/ui/device-roles.ts';
import { IS_FULL_RUN } from '#test/kit/effort.ts';

const PROBE = { probe: true };
const STEPS_PER_RUN = 150;
const ROLES = ['viewer', 'user', 'admin', 'local'];

const declared = await Promise.all(
  builtIn.map(async (feature) => {
    const { api = {}, rpc, streams, topics, highRiskCommands = {} } = await contractOf(feature);
    const rows = [
      ...Object.entries(api).map(
        ([name, { role, risk }]) => `api ${name} ${risk === 'high' && role !== 'local' ? 'admin' : role} ${risk}`,
      ),
      ...[rpc, streams, topics].flatMap((specs = {}) =>
        Object.entries(specs).map(([name, { access }]) => `peer ${name} ${access}`),
      ),
      ...Object.entries(feature.wire ?? {}).map(([name, access]) => `peer ${name} ${access}`),
      ...Object.entries(highRiskCommands).map(([name, { risk }]) => `high-risk ${name} ${risk}`),
    ];
    const path = join(import.meta.dirname, 'rights', `${feature.name}.txt`);
    return {
      name: feature.name,
      api,
      rows,
      expected: existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [],
    };
  }),
);
const specs = new Map(declared.flatMap(({ api }) => Object.entries(api)));
const needs = new Map(
  declared.flatMap(({ expected }) =>
    expected.filter((row) => row.startsWith('api ')).map((row) => row.split(' ').slice(1, 3)),
  ),
);
const methods = [...specs.keys()].filter((method) => needs.has(method));
const allowed = (role: string | null) =>
  methods.filter((method) => ROLES.indexOf(role) >= ROLES.indexOf(needs.get(method)));

/** Methods that workflows and sentences have no reason to tell apart. */
function kindOf(method: string) {
  const { role, risk, streams } = specs.get(method);
  return [role, risk, streams, ...Object.values(DEVICE_METHODS).map((listed) => listed.includes(method))].join();
}
const examples = [...Map.groupBy(methods, kindOf).values()].flatMap((alike) => alike.slice(0, 3));
/** Those that are also tried through workflows and sentences. */
const indirect = methods.filter((method) => IS_FULL_RUN || examples.includes(method));

it.each(declared)('test/rights/$name.txt has a row for each method', ({ rows, expected }) => {
  expect(rows.toSorted()).toEqual(expected.toSorted());
});

const reached = new Set<string>();
const sentenceOf = (method: string) => `probe number ${methods.indexOf(method)}`;

function probed(feature) {
  const { api } = declared.find(({ name }) => name === feature.name);
  if (Object.keys(api).length === 0) return feature;
  const mapped = (change) =>
    Object.fromEntries(Object.entries(api).map(([method, spec]) => [method, change(spec, method)]));
  const inputs = mapped((spec) => ({
    ...spec,
    // A probe has no fields to judge. test/effects checks what methods touch and lose.
    touches: 'unprotected',
    loses: undefined,
    input: z.union([z.strictObject({ probe: z.literal(true) }), spec.input]),
  }));
  const start = async (platform) => {
    const service = await (await feature.service()).start(platform);
    const real = { [`${feature.name}.dependants`]: () => [], ...service.api };
    const handlers = mapped((spec, method) => (input, context) => {
      if (input?.probe !== true) return real[method](input, context);
      reached.add(method);
      return spec.streams === undefined ? null : Readable.from([]);
    });
    return { ...service, api: handlers };
  };
  return {
    ...feature,
    contract: async () => ({ contract: { ...(await contractOf(feature)), api: inputs } }),
    service: async () => ({ start }),
  };
}

/** Gives each method a phrase. */
const phrases = {
  name: 'probe',
  requires: [],
  vocabulary: async () => ({
    vocabulary: {
      intents: methods.map((method) => ({
        method,
        phrases: [sentenceOf(method)],
        input: () => PROBE,
        answer: () => ({ text: '' }),
      })),
    },
  }),
};

describe('with real agents', { timeout: 240_000 }, () => {
  let mesh: TestAgents;
  const principals = {};
  const planIds = {};
  const platform = (index = 0) => mesh.agents[index].platform('workflows');
  const attempt = (api, method: string) =>
    specs.get(method).streams === undefined ? api.call(method, PROBE) : Array.fromAsync(api.stream(method, PROBE));
  const refusal = (error) => expect(['RN-MESH-131', 'RN-WORKFLOW-001']).toContain(error.code);

  async function reachedBy(action: () => Promise<unknown>) {
    reached.clear();
    await action();
    return methods.filter((method) => reached.has(method));
  }
  const tryAll = (api) => reachedBy(() => Promise.all(methods.map((method) => attempt(api, method).catch(refusal))));

  /** The steps that the principal may submit, each tried alone. */
  async function acceptedSteps(api, stepOf) {
    const verdicts = indirect.map((method, index) => {
      const steps = { [`s${index}`]: stepOf({ call: method, with: PROBE }) };
      return api
        .call('workflows.apply', { definition: { name: 'one', steps }, dryRun: true })
        .then(() => steps, refusal);
    });
    return Object.assign({}, ...(await Promise.all(verdicts)).filter((steps) => steps?.constructor === Object));
  }
  const ended = (run: string) => Array.fromAsync(platform().api.stream('workflows.watch', { run, endOnly: true }));
  const callable = (role: string) =>
    allowed(role).filter(
      (method) =>
        indirect.includes(method) &&
        specs.get(method).risk !== 'high' &&
        specs.get(method).role !== 'local' &&
        specs.get(method).streams !== 'bytes',
    );

  beforeAll(async () => {
    mesh = await startAgents(['attic', 'shed'], { outsiders: ['cellar'], features: [...builtIn.map(probed), phrases] });
    principals.local = platform().authority.ofClient(undefined, undefined);
    for (const role of ['viewer', 'user', 'admin'])
      principals[role] = (await addOperator(mesh, role, role)).principalOn(0);
    principals.manager = { ...principals.user, deviceMethods: DEVICE_METHODS.manager };
    principals['admin device'] = { ...principals.admin, deviceMethods: DEVICE_METHODS.admin };
  }, 120_000);
  afterAll(() => mesh.stop());

  describe.each(ROLES)('the role %s', (role) => {
    const api = () => platform().as(principals[role]).api;

    let plainSteps;

    it("gives a stored definition (alert receiver, plugin, worker, key) at most a user's methods, on any node", async () => {
      const author = platform().authority.sign(principals[role], 'subject');
      for (const node of [platform(0), platform(1)])
        expect(await tryAll(node.as(node.authority.ofAuthor(author, 'subject', 'probe')).api)).toEqual(
          allowed(role === 'viewer' ? role : 'user'),
        );
    });

    it.each(['step', 'compensation', 'trigger'])('reaches no more through a workflow %s', async (path) => {
      plainSteps ??= acceptedSteps(api(), (step) => step);
      const accepted = Object.entries(
        await (path === 'compensation' ? acceptedSteps(api(), (step) => ({ sleep: 0, compensate: step })) : plainSteps),
      );
      const run = async (name: string, steps) => {
        if (path === 'compensation') steps.fail = { approval: 'never', timeout: 0.001, after: Object.keys(steps) };
        if (path !== 'trigger') return ended((await api().call('workflows.run', { workflow: { name, steps } })).id);
        await api().call('workflows.apply', { definition: { name, triggers: [{ file_stored: name }], steps } });
        await platform().api.call('objects.put', { name }, { body: Readable.from([Buffer.from('x')]) });
        return ended(await eventually(async () => (await api().call('workflows.list', { name })).runs[0].id));
      };
      const found = await reachedBy(async () => {
        while (accepted.length > 0)
          await run(`${path}-${role}-${accepted.length}-`, Object.fromEntries(accepted.splice(0, STEPS_PER_RUN)));
      });
      expect(found).toEqual(role === 'viewer' ? [] : callable(role));
    });
  });

  it("gives a member that sends steps itself a user's methods, whomever it names as their author", async () => {
    const author = platform().authority.sign(principals.admin, 'workflow version');
    const request = {
      run: 'forged',
      number: 1,
      version: 'version',
      step: 's',
      role: 'main',
      author,
      reason: '',
      timeoutMs: 60_000,
      waitMs: 10_000,
    };
    const found = await reachedBy(async () => {
      for (const call of indirect)
        await platform(1).rpc.call('attic', 'workflows.attempt', {
          ...request,
          key: call,
          activity: { call, with: PROBE },
        });
    });
    expect(found).toEqual(callable('user'));
  });

  it('lets no schedule call a method', async () => {
    const steps = [
      { kind: 'schedule', timing: { kind: 'interval', minutes: 60 } },
      { kind: 'call', method: 'invite', input: PROBE },
    ];
    await expect(platform().api.call('schedule-add', { sentence: 'probe', steps })).rejects.toMatchObject({
      code: 'RN-AGENT-008',
    });
  });

  describe.each([1, 2, 3])('with %i voters', (voters) => {
    beforeAll(() => growVoters(mesh, voters), 120_000);

    it.each([...ROLES, 'manager', 'admin device'])(
      '%s reaches exactly its methods, directly and by sentences',
      async (who) => {
        const { role, deviceMethods = [] } = principals[who];
        const { api } = platform().as(principals[who]);
        const ofRole = allowed(role);
        const expected = methods.filter((method) => ofRole.includes(method) || deviceMethods.includes(method));
        expect(await tryAll(api)).toEqual(expected);

        // Sentences are slow, so each number of voters takes a third of them.
        const said = indirect.filter(
          (method, index) => specs.get(method).streams === undefined && index % 3 === voters - 1,
        );
        const say = async (sentence: string) => {
          planIds[sentence] ??= (await api.call('language.plan', { sentence })).id;
          return api.call('language.run', { sentence, confirm: planIds[sentence] });
        };
        const found = await reachedBy(() => Promise.all(said.map((method) => say(sentenceOf(method)).catch(refusal))));
        expect(found).toEqual(expected.filter((method) => said.includes(method)));
      },
    );
  });
});
