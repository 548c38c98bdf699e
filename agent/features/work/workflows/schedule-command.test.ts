import { afterEach, describe, expect, it } from 'vitest';
import type { Graph } from './public/plans/graph.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import type { ScheduleView } from './schedule.ts';

const NAMES = ['attic', 'shed'];
const sentence = 'every night restart nginx on attic and tell me if it failed';
const at = new Date(2026, 4, 2, 3, 0).getTime();

let agent: FakeAgent;
/** What the agent keeps. */
let kept: ScheduleView[];
afterEach(() => agent.stop());

async function start(): Promise<void> {
  kept = [];
  const view = (steps: Graph, said: string): ScheduleView => ({
    id: '0123456789abcdef',
    sentence: said,
    steps,
    when: 'every day at 03:00',
    nextAt: at,
    running: false,
    last: null,
    told: null,
  });
  agent = await startFakeAgent({
    status: () => ({ nodes: NAMES.map((name) => ({ name, capabilities: null })) }) as unknown as StatusAnswer, // as much as sentences look at
    'schedule-draft': () => ({
      nextAt: at,
      targets: ['attic'],
      risk: 'service',
      needed: 2,
      voters: 3,
      asksOthers: true,
    }),
    'schedule-add': ({ steps, sentence: said }) => {
      kept.push(view(steps, said));
      return view(steps, said);
    },
    schedules: () => kept,
    'workflows.list': () => ({ workflows: [], runs: [] }),
    schedule: () => ({
      schedule: kept[0]!,
      answers: [
        ['temperature', [{ kind: 'answered', aid: 'rn1shed', name: 'shed', left: 0, rows: [{ temperature: 82 }] }]],
      ],
    }),
    'schedule-run': () => kept[0]!,
    'schedule-remove': () => kept.pop()!,
  });
}
const methods = (): readonly string[] => agent.calls.map(([method]) => method);

describe('a sentence with a schedule', () => {
  it('is shown with its next time, targets and risk, and kept only when it is confirmed', async () => {
    await start();
    const { out } = await agent.robonet(['do', '--plan', sentence]);
    expect(out).toContain('schedule    every day at 03:00\n');
    expect(out).toContain(
      'next        Sat 2026-05-02 03:00\n  targets     attic\n  risk        service; 2 of 3 voters must be online to approve each run\n',
    );
    const { id } = JSON.parse((await agent.robonet(['do', '--plan', sentence, '--json'])).out) as {
      readonly id: string;
    };
    expect((await agent.robonet(['do', sentence, '--dry-run'])).out).toMatch(
      /^would save this schedule and run it next at Sat 2026-05-02 03:00: schedule every day at 03:00; query attic; act/,
    );
    expect(await agent.robonet(['do', sentence])).toMatchObject({
      code: 77,
      err: expect.stringContaining(`--confirm ${id}`),
    });
    expect(await agent.robonet(['do', sentence, '--confirm', '0'.repeat(16)])).toMatchObject({ code: 77 });
    expect([methods().includes('schedule-add'), methods().includes('act')]).toEqual([false, false]);
    expect(await agent.robonet(['do', sentence, '--confirm', id])).toMatchObject({
      code: 0,
      out: expect.stringContaining('next at Sat 2026-05-02 03:00'),
    });
    expect(kept.map(({ steps }) => steps.map(({ kind }) => kind))).toEqual([['schedule', 'query', 'act', 'tell']]);
  });
});

describe('robonet schedule', () => {
  it('lists, shows what nodes said, runs and removes', async () => {
    await start();
    expect((await agent.robonet(['schedule'])).out).toContain('no schedules. For example: robonet do');
    const hot = 'every night tell me if any node is hot';
    const { id } = JSON.parse((await agent.robonet(['do', '--plan', hot, '--json'])).out) as { readonly id: string };
    await agent.robonet(['do', hot, '--confirm', id]);
    kept = kept.map((one) => ({
      ...one,
      last: { state: 'told', text: 'shed (temperature 82 °C)', nodes: ['shed'], at, tookMs: 900 },
      told: { since: at, text: 'shed (temperature 82 °C)' },
    }));
    expect((await agent.robonet(['schedule'])).out).toMatch(/01234567 {2}Sat 2026-05-02 03:00 {2}notification/);
    for (const words of [['show'], ['run']]) {
      const { code, out } = await agent.robonet(['schedule', ...words, '0123']);
      expect([code, out]).toEqual([
        1,
        expect.stringMatching(/notification +shed \(temperature 82 °C\)[^]*NODE +BECAUSE\nshed +temperature 82 °C/),
      ]);
    }
    expect(JSON.parse((await agent.robonet(['schedule', 'show', '0123', '--json'])).out)).toMatchObject({
      nodes: [{ name: 'shed' }],
    });
    for (const verb of ['run', 'remove', 'dismiss'])
      expect((await agent.robonet(['schedule', verb, '0123', '--dry-run'])).out).toMatch(/^would /);
    expect(await agent.robonet(['schedule', 'remove', '0123'])).toMatchObject({ code: 0, out: `removed: "${hot}"\n` });
    expect(methods().filter((method) => method === 'schedule-run')).toHaveLength(1);
  });
});
