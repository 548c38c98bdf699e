/** Real agents whose workflows run on a clock that the tests put forward. Nodes' answers are staged. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import * as z from 'zod';
import { createClock } from '#agent/platform/time/clock.ts';
import { features as builtIn } from '#agent/features.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { openJournal } from '#core/node/journal-file.ts';
import { start } from './service.ts';

const FIXTURE = join(import.meta.dirname, '../../../../test/fixtures/state-b7fa499');
const hot = { question: 'temperature', column: 'temperature', is: '>', value: 70 };
const every = (minutes: number) => ({ kind: 'schedule', timing: { kind: 'interval', minutes } });
const asking = [
  { kind: 'query', needs: [], on: [] },
  { kind: 'scatter', questions: ['temperature'] },
  { kind: 'gather' },
  { kind: 'synthesize', as: 'table' },
];
const tellIfHot = [every(60), ...asking, { kind: 'tell', if: 'any', conditions: [hot] }];
const rebootShed = [
  every(1_440),
  { kind: 'query', needs: [], on: ['shed'] },
  { kind: 'act', action: 'reboot', words: [] },
  { kind: 'tell', if: 'failed', conditions: [] },
];

let mesh: TestAgents;
let offset = 0;
let shed: number | 'silent';
let asked: number;
let ordered: object[];
let phase: string;

function staged(platform) {
  const { api, clock, node, members } = platform;
  const call = async (method, input, options) => {
    if (method === 'act') return (ordered.push(input), { request: 'abcdef0123456789', left: [] });
    if (method !== 'ask') return api.call(method, input, options);
    asked += 1;
    return members
      .list()
      .map(({ aid, name }) =>
        name === 'shed' && shed === 'silent'
          ? { kind: 'silent', aid, name, why: 'offline' }
          : { kind: 'answered', aid, name, left: 0, rows: [{ temperature: name === 'shed' ? shed : 40 }] },
      );
  };
  const highRiskRequest = () => ({
    phase,
    outcomes: phase === 'done' ? [{ name: 'shed', result: 'done', why: 'rebooted' }] : [],
    targets: [{ name: 'shed' }],
    decisions: [],
    given: 0,
    needed: 2,
  });
  return {
    ...platform,
    api: { ...api, call },
    as: (principal) => staged(platform.as(principal)),
    node: new Proxy(node, {
      get: (target, key) =>
        key === 'highRiskRequest' ? highRiskRequest : (target[key]?.bind?.(target) ?? target[key]),
    }),
    clock: createClock({
      rate: 1,
      now: () => ({ mono: clock.now().mono * 1_000, wall: Date.now() + offset }),
      realDelay: (span) => Math.min(span, 100),
    }),
  };
}

const features = builtIn.map((feature) =>
  feature.name === 'workflows'
    ? { ...feature, service: async () => ({ start: (platform) => start(staged(platform)) }) }
    : feature,
);
const api = (index = 0) => mesh.agents[index].client;
const add = async (steps) => (await api().call('schedule-add', { sentence: 'as it was said', steps })).id;
const view = async (id: string, index = 0) => (await api(index).call('schedule', { schedule: id })).schedule;
const codes = async (index = 0) =>
  (await api(index).call('events', { limit: 200 }))
    .map(({ code }) => code)
    .filter((code) => code.startsWith('SCHEDULE'));

/** Puts the clock just past the schedule's next time, and waits for that run. */
async function nextRun(id: string, lateMs = 1_000) {
  const { nextAt } = await view(id);
  offset = nextAt + lateMs - Date.now();
  return eventually(async () => {
    const schedule = await view(id);
    expect(schedule.last?.at).toBeGreaterThanOrEqual(nextAt);
    return schedule;
  });
}

async function restart(change: () => void = () => undefined) {
  await mesh.agents[0].stop();
  change();
  await mesh.agents[0].start();
}

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed'], { features });
}, 60_000);
afterAll(() => mesh.stop());
beforeEach(() => {
  shed = 50;
  asked = 0;
  ordered = [];
  phase = 'done';
});
afterEach(async () => {
  for (const { id } of await api().call('schedules', {})) await api().call('schedule-remove', { schedule: id });
});

describe('a schedule (K-27, K-28, K-29)', { timeout: 60_000 }, () => {
  it('reports its condition on every node, once, until a run finds nothing', async () => {
    const id = await add(tellIfHot);
    expect(await add(tellIfHot)).toBe(id);
    expect((await nextRun(id)).last.state).toBe('well');
    shed = 82;
    await nextRun(id);
    shed = 85;
    expect((await nextRun(id)).told.text).toBe('shed (temperature 85 °C)');
    await eventually(async () => expect(await codes(1)).toEqual(['SCHEDULE_TELLS', 'SCHEDULE_RAN']));
    expect(mesh.agents[1].platform('workflows').problems()).toContainEqual(
      expect.objectContaining({ code: 'SCHEDULE_TELLS' }),
    );
    for (const index of [0, 1])
      expect((await api(index).call('schedule', { schedule: id })).answers[0][1]).toHaveLength(2);
    shed = 'silent';
    expect(await nextRun(id)).toMatchObject({
      last: { state: 'failed' },
      told: { text: expect.stringContaining('no answer from shed') },
    });
    expect((await api(1).call('schedule-dismiss', { schedule: id })).told).toBeNull();
    shed = 50;
    expect(await nextRun(id)).toMatchObject({ last: { state: 'well' }, told: null });
  });

  it('makes up for many missed times with one query, and repeats none when the clock is set back', async () => {
    const id = await add(tellIfHot);
    const { nextAt } = await nextRun(id, 3 * DAY + MINUTE);
    offset -= 30 * MINUTE;
    expect((await view(id)).nextAt).toBe(nextAt);
    await nextRun(id);
    expect(asked).toBe(2);
  });

  it("requests its action each time with the admin's confirmation, and skips one that is too late", async () => {
    const id = await add(rebootShed);
    expect((await nextRun(id)).last).toMatchObject({ state: 'well', text: 'shed: rebooted', nodes: ['shed'] });
    expect(ordered).toEqual([
      expect.objectContaining({
        action: 'reboot',
        on: ['shed'],
        unattended: false,
        reason: `schedule ${id.slice(0, 8)}: as it was said`,
      }),
    ]);
    offset = (await view(id)).nextAt + HOUR - Date.now();
    await eventually(async () => expect(await codes()).toContain('SCHEDULE_MISSED'));
    expect([ordered.length, (await view(id)).told.text]).toEqual([1, expect.stringContaining('was skipped')]);
    phase = 'expired';
    expect((await nextRun(id)).last).toMatchObject({
      state: 'told',
      text: expect.stringContaining('0 of 2 approvals'),
    });
  });

  it('follows a request through a restart, and never runs twice at once', async () => {
    const id = await add(rebootShed);
    phase = 'open';
    await api().call('schedule-run', { schedule: id });
    await eventually(() => expect(ordered).toEqual([expect.objectContaining({ unattended: false })]));
    await api().call('schedule-run', { schedule: id });
    await restart();
    expect((await view(id)).running).toBe(true);
    phase = 'done';
    await eventually(async () => expect(await view(id)).toMatchObject({ running: false, last: { state: 'well' } }));
    expect(ordered).toHaveLength(1);
  });

  it('runs a one-off time once and removes it', async () => {
    const at = Date.now() + offset + HOUR;
    await add([{ kind: 'schedule', timing: { kind: 'once', at } }, ...asking]);
    offset += 2 * HOUR;
    await eventually(async () => expect(await api().call('schedules', {})).toEqual([]));
    expect(asked).toBe(1);
  });

  it('refuses a comparison of two nodes at once', async () => {
    await expect(
      add([every(60), ...asking.slice(0, 3), { kind: 'synthesize', as: 'anomalies' }]),
    ).rejects.toMatchObject({ code: 'RN-TASK-007' });
  });
});

describe('the schedules of release 0.1', { timeout: 60_000 }, () => {
  const [expected] = JSON.parse(readFileSync(join(FIXTURE, 'expected.json'), 'utf8')).data.schedules;
  const released = execFileSync('tar', ['-xzOf', join(FIXTURE, 'laptop.tar.gz'), 'var/lib/robonet/schedules']);
  const path = () => join(mesh.agents[0].directory, 'state/schedules');

  it('stay on their node while they belong to another mesh', async () => {
    await restart(() => writeFileSync(path(), released));
    expect(await api().call('schedules', {})).toMatchObject([expected]);
    await api().call('schedule-run', { schedule: expected.id });
    await eventually(async () => expect((await view(expected.id)).last?.text).toContain('another mesh'));
    await restart(() => expect(existsSync(path())).toBe(false));
    expect(await api().call('schedules', {})).toMatchObject([{ ...expected, last: { state: 'failed' } }]);
    await eventually(async () => expect([await api(1).call('schedules', {}), asked]).toEqual([[], 0]));
  });

  it('move to the replicated store with their last result', async () => {
    const { id } = mesh.agents[0].node.status().mesh;
    const told = { since: 1, text: 'shed is hot' };
    await restart(() => {
      writeFileSync(path(), released);
      const { journal, records } = openJournal(path(), createNodeCrypto());
      const { kept } = decodeMessage(z.any(), records.at(-1));
      journal.append(
        encodeMessage({ kept: { ...kept, meant: { mesh: id, nodes: [] }, served: Date.now() + offset, told } }),
      );
      journal.sync();
      journal.close();
    });
    await eventually(async () => expect(await api(1).call('schedules', {})).toMatchObject([{ ...expected, told }]));
    expect((await nextRun(expected.id)).last.state).toBe('well');
  });

  it('report a damaged file', async () => {
    await restart(() =>
      writeFileSync(
        path(),
        Buffer.concat([released.subarray(0, 20), Buffer.from('damage'), released.subarray(26), released]),
      ),
    );
    await eventually(async () => expect(await codes()).toContain('SCHEDULES_DAMAGED'));
  });
});
