/** Schedules on a clock that is put forward: days pass in milliseconds. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ActRequest } from '#agent/features/actions/order.ts';
import type { AskRequest, Outcome } from '#agent/features/queries/questions.ts';
import type { Graph } from '#agent/features/plans/graph.ts';
import { Lexicon } from '#agent/features/language/lexicon.ts';
import { readSentence } from '#agent/features/language/read-sentence.ts';
import { Fault } from '#core/errors/fault.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { SCHEDULE_LIMITS } from '#agent/features/plans/limits.ts';
import { Schedules } from './schedules.ts';

const NAMES = ['attic', 'shed'];
const nodes = NAMES.map((name, at) => ({ name, aid: `rn1${name}`, fingerprint: name, self: at === 0, liveness: 'up', conditions: [], capabilities: null }));
/** As much as schedules look at. */
let status: StatusView;
const lexicon = new Lexicon({ names: NAMES, skills: [] });

let path: string;
let events: (readonly [string, string])[];
let asked: AskRequest[];
let ordered: ActRequest[];
let heat: number;
let isShedThere: boolean;
let phase: CommandView['phase'];
/** What the machine's clock is wrong by. */
let offset: number;
let keeper: Schedules;

function open(): Schedules {
  const one = new Schedules({
    mesh: {
      status: () => status,
      policy: () => ({
        admission: 'approve',
        voters: 3,
        decisions: 2,
        commands: [{ name: 'reboot', risk: 'service', what: '', needed: 2, set: false, person: false }],
      }),
      record: ({ code, text }) => events.push([code, text]),
    },
    ways: {
      ask: async (request) => {
        asked.push(request);
        await new Promise((resolve) => setTimeout(resolve, SECOND));
        return nodes.map(({ aid, name }): Outcome => {
          if (name === 'shed' && !isShedThere) return { kind: 'silent', aid, name, why: 'offline' };
          return { kind: 'answered', aid, name, left: 0, rows: [{ temperature: name === 'shed' ? heat : 40 }] };
        });
      },
      act: async (request) => {
        ordered.push(request);
        return { action: request.action, what: '', risk: 'service', targets: [], left: [], needed: 2, voters: 3, person: false, request: 'abcdef0123456789' };
      },
      request: () =>
        ({
          phase,
          outcomes: phase === 'done' ? [{ aid: 'rn1shed', name: 'shed', result: 'done', why: 'back with a new boot' }] : [],
          targets: [nodes[1]],
          decisions: [],
          given: 0,
          needed: 2,
        }) as unknown as CommandView, // as much as is told of it
    },
    clock: { rate: 1, now: () => ({ mono: Date.now(), wall: Date.now() + offset }), realDelay: (span) => span },
    path,
    log: () => undefined,
  });
  one.start();
  return one;
}

function stepsOf(sentence: string): Graph {
  const reading = readSentence(sentence, lexicon);
  if (reading.kind !== 'graph') throw new Error(`${sentence}: ${JSON.stringify(reading)}`);
  return reading.graph;
}
const add = (sentence: string): string => keeper.add(sentence, stepsOf(sentence)).id;
const pass = (span: number) => vi.advanceTimersByTimeAsync(span);
/** The agent is killed: nothing is written any more, and what it was doing is lost. */
async function away(span: number): Promise<void> {
  const left = readFileSync(path);
  keeper.stop();
  writeFileSync(path, left);
  await pass(span);
  keeper = open();
}
const codes = (): readonly string[] => events.map(([code]) => code);

beforeEach(() => {
  vi.useFakeTimers({ now: new Date(2026, 4, 1, 12, 30) });
  path = join(mkdtempSync(join(tmpdir(), 'schedules-')), 'schedules');
  status = { mesh: { id: 'home' }, nodes, self: nodes[0], closed: [] } as unknown as StatusView;
  [events, asked, ordered, heat, isShedThere, phase, offset] = [[], [], [], 50, true, 'done', 0];
  keeper = open();
});
afterEach(() => {
  keeper.stop();
  vi.useRealTimers();
  rmSync(join(path, '..'), { recursive: true, force: true });
});

describe('a schedule that asks (K-28, K-29)', () => {
  it('runs at its times, tells while there is something to tell, and holds it until a run ends well', async () => {
    const id = add('every hour tell me if any node is hot');
    await pass(3 * HOUR);
    expect([asked.length, codes()]).toEqual([3, ['SCHEDULE_RAN']]);
    heat = 82;
    await pass(2 * HOUR);
    expect(events.slice(1)).toEqual([['SCHEDULE_TELLS', '"every hour tell me if any node is hot": shed (temperature 82 °C)']]);
    expect(keeper.list()).toMatchObject([{ id, last: { state: 'told', nodes: ['shed'] }, told: { text: 'shed (temperature 82 °C)' } }]);
    keeper.dismiss(id.slice(0, 4));
    expect(keeper.show(id).schedule.told).toBeNull();
    await pass(HOUR);
    expect(codes()).toEqual(['SCHEDULE_RAN', 'SCHEDULE_TELLS', 'SCHEDULE_TELLS']);
    heat = 50;
    await pass(HOUR);
    expect([codes().at(-1), keeper.show(id).schedule.told]).toEqual(['SCHEDULE_RAN', null]);
  });

  it('does not call it well when the node that it told of falls silent', async () => {
    const id = add('every hour tell me if any node is hot');
    heat = 82;
    await pass(HOUR);
    isShedThere = false;
    await pass(2 * HOUR);
    expect([codes(), keeper.show(id).schedule.told?.text]).toEqual([['SCHEDULE_TELLS', 'SCHEDULE_FAILED'], expect.stringContaining('shed (offline)')]);
    [isShedThere, heat] = [true, 50];
    await pass(HOUR);
    expect(keeper.show(id).schedule.told).toBeNull();
  });

  it('is refused while a person is there, where two nodes are to be compared', () => {
    expect(() => add('every night run a security scan and tell me if anything is odd')).toThrow('of fewer than 3 nodes nobody can say which is odd');
  });

  it('tells who failed, and of others only where they are silent altogether', async () => {
    isShedThere = false;
    const [told, quiet] = [add('every hour show the temperature and tell me if any failed'), add('every hour show the temperature')];
    await pass(HOUR);
    expect([told, quiet].map((id) => keeper.show(id).schedule.last)).toMatchObject([
      { state: 'told', text: 'shed (offline)' },
      { state: 'well', text: '1 node answered; no answer from shed (offline)' },
    ]);
  });

  it('never runs twice at one time, and makes up for no time that came meanwhile', async () => {
    const id = add('every minute show the temperature');
    for (let count = 0; count < 5; count += 1) keeper.runNow(id);
    expect(keeper.show(id).schedule.running).toBe(true);
    await pass(2 * SECOND);
    expect(asked).toHaveLength(1);
  });

  it('makes up once for what it missed while the agent was off, and for nothing where the clock was only wrong', async () => {
    add('every night show the temperature');
    await pass(2 * DAY);
    expect(asked).toHaveLength(2);
    await away(5 * DAY);
    await pass(MINUTE);
    expect(asked).toHaveLength(3);
    offset = 900 * DAY;
    await pass(MINUTE);
    expect(asked).toHaveLength(4);
    offset = 0;
    await pass(2 * DAY);
    expect(asked).toHaveLength(6);
  });
});

describe('a schedule that orders (K-27)', () => {
  const sentence = 'every night reboot shed and tell me if it failed';

  it('asks the mesh each time anew, for the steps that were seen', async () => {
    const id = add(sentence);
    expect(keeper.draft(stepsOf(sentence))).toMatchObject({ targets: ['shed'], risk: 'service', needed: 2, voters: 3, asksOthers: true });
    await pass(2 * DAY);
    expect(ordered).toHaveLength(2);
    expect(ordered[0]).toMatchObject({ action: 'reboot', on: ['shed'], dryRun: false, reason: `schedule ${id.slice(0, 8)}: ${sentence}` });
    expect(keeper.show(id).schedule.last).toMatchObject({ state: 'well', text: 'shed: back with a new boot' });
    phase = 'expired';
    await pass(DAY);
    expect(keeper.show(id).schedule.told).toMatchObject({ text: '0 of 2 approvals came in time: nothing ran anywhere' });
  });

  it('is followed to its end by the next run of the agent, and not asked for again', async () => {
    phase = 'certified';
    const id = add(sentence);
    await pass(15 * HOUR);
    expect([ordered.length, keeper.show(id).schedule.running]).toEqual([1, true]);
    await away(10 * MINUTE);
    phase = 'done';
    await pass(MINUTE);
    expect([ordered.length, keeper.show(id).schedule.last?.state]).toEqual([1, 'well']);
  });

  it('does not run again where the machine comes back from it with a clock that is behind', async () => {
    phase = 'certified';
    add(sentence);
    await pass(14 * HOUR + 31 * MINUTE);
    offset = -20 * MINUTE;
    await away(MINUTE);
    phase = 'done';
    await pass(HOUR);
    expect(ordered).toHaveLength(1);
  });

  it('orders nothing where it was removed while the nodes were asked', async () => {
    heat = 82;
    const id = add('every night reboot the hot nodes');
    keeper.runNow(id);
    await pass(MINUTE);
    expect(ordered).toHaveLength(1);
    keeper.runNow(id);
    keeper.remove(id);
    await pass(MINUTE);
    expect([asked.length, ordered.length]).toEqual([2, 1]);
  });

  it('keeps no question from being asked while it waits for the mesh', async () => {
    phase = 'open';
    for (let at = 0; at < SCHEDULE_LIMITS.runningMax; at += 1) keeper.runNow(add(`every day at 3:0${String(at)} reboot shed`));
    add('every hour show the temperature');
    await pass(HOUR);
    expect(asked).toHaveLength(1);
  });

  it('is left out where its time was missed by much', async () => {
    const id = add(sentence);
    await away(DAY);
    await pass(MINUTE);
    expect([ordered.length, codes(), keeper.show(id).schedule.told]).toMatchObject([
      0,
      ['SCHEDULE_MISSED'],
      { text: expect.stringContaining('away at its time') },
    ]);
    await pass(DAY);
    expect([ordered.length, keeper.show(id).schedule.told]).toEqual([1, null]);
  });

  it('says why where the mesh cannot be asked', async () => {
    const id = add('every night reboot shed');
    ordered.push = () => {
      throw new Fault('RN-ACT-001', 'shed: offline');
    };
    await pass(DAY);
    expect(keeper.show(id).schedule).toMatchObject({ last: { state: 'failed', text: 'shed: offline' }, told: null });
    expect(codes()).toEqual(['SCHEDULE_FAILED']);
  });
});

describe('what is kept (K-27)', () => {
  it('is there after a power cut, once, and gone when it is removed', async () => {
    const id = add('every hour show the temperature');
    expect(add('every hour show the temperature')).toBe(id);
    const other = add('every night reboot shed');
    await away(SECOND);
    expect(
      keeper
        .list()
        .map((one) => one.id)
        .sort(),
    ).toEqual([id, other].sort());
    keeper.remove(other);
    await away(SECOND);
    expect(keeper.list().map((one) => one.id)).toEqual([id]);
    expect(() => keeper.remove(other)).toThrow('no schedule has a number');
  });

  it('is as the person saw it, whatever words mean by then', async () => {
    // A member called "hottest" has come; the sentence would be read otherwise now.
    const steps = stepsOf('every hour show the temperature of shed');
    keeper.add('every hour show the temperature of cellar', steps);
    await away(HOUR);
    await pass(MINUTE);
    expect(asked.at(-1)).toMatchObject({ question: 'temperature', on: ['shed'] });
  });

  it('means the machines of that day, or those that have taken their place, in that mesh', async () => {
    const id = add('every hour show the temperature of shed');
    const renamed = nodes.map((node) => (node.name === 'shed' ? { ...node, aid: 'rn1other' } : node));
    const tell = async (change: object) => {
      status = { ...status, ...change };
      await pass(HOUR);
      return [asked.length, keeper.show(id).schedule.last?.text];
    };
    expect(await tell({ nodes: renamed })).toEqual([0, expect.stringContaining('another machine is called shed by now')]);
    expect(await tell({ closed: [{ aid: 'rn1shed', successor: { aid: 'rn1other' } }] })).toEqual([1, '2 nodes answered']);
    expect(await tell({ mesh: { id: 'office' } })).toEqual([1, expect.stringContaining('in another mesh')]);
  });

  it('survives damage as far as it is whole, and the rest is told', async () => {
    const ids = ['attic', 'shed'].map((name) => add(`every hour show the temperature of ${name}`));
    keeper.stop();
    const bytes = readFileSync(path);
    bytes[60] = (bytes[60] ?? 0) ^ 0xff;
    writeFileSync(path, bytes);
    keeper = open();
    expect(keeper.list().map(({ id }) => id)).toEqual([ids[1]]);
    expect(events).toEqual([['SCHEDULES_DAMAGED', expect.stringMatching(/was damaged and is kept as .*corrupt-1.*1 schedule is left/)]]);
  });

  it('is not more than a node can bear', () => {
    for (let count = 1; count <= SCHEDULE_LIMITS.schedulesMax; count += 1)
      keeper.add('x', [{ kind: 'schedule', timing: { kind: 'interval', minutes: count } }, ...stepsOf('show the temperature')]);
    expect(() => add('every night reboot shed')).toThrow('this node keeps 50 schedules');
  });
});
