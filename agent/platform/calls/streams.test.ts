import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import * as z from 'zod';
import { features } from '#agent/features.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

const errors = defineErrors({
  negative: {
    code: 'RN-DEMO-001',
    title: 'negative',
    why: '',
    effect: 'None.',
    changedNothing: true,
    next: 'Use a positive number.',
    retry: 'never',
    exit: 65,
  },
});
const contract = {
  streams: {
    'demo.scale': {
      summary: '',
      access: 'work',
      touches: 'unprotected',
      input: z.object({ by: z.number() }),
      upload: z.number(),
      output: z.number(),
    },
    'demo.echo': {
      summary: '',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      upload: 'bytes',
      output: 'bytes',
    },
    'demo.count': {
      summary: '',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      upload: z.number(),
      output: z.number(),
    },
    'demo.stall': { summary: '', access: 'read', touches: 'unprotected', input: z.object({}), output: z.string() },
  },
  topics: { 'demo.news': { summary: '', access: 'read', message: z.object({ text: z.string() }) } },
};
const aborted = vi.fn();
const streams = {
  async *'demo.scale'({ by }, { upload }) {
    for await (const number of upload) {
      if (number < 0) throw new Fault(errors.negative, `${number} is negative`);
      yield number * by;
    }
  },
  'demo.echo': (_input, { upload }) => upload,
  async *'demo.count'(_input, { upload }) {
    yield (await Array.fromAsync(upload)).length;
  },
  async *'demo.stall'(_input, { signal }) {
    yield 'started';
    aborted(await once(signal, 'abort'));
  },
};
const demo = {
  name: 'demo',
  requires: [],
  contract: async () => ({ contract }),
  service: async () => ({ start: () => ({ streams }) }),
};

let mesh;
const platform = (index = 0) => mesh.agents[index].platform('demo');
const all = (...args) => Array.fromAsync(platform().streams.open(...args));
beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed'], { features: [...features, demo] });
}, 120_000);
afterAll(() => mesh.stop());

describe.each(['shed', 'attic'])('a stream from attic to %s', (node) => {
  it('carries typed messages and bytes both ways', async () => {
    expect(await all(node, 'demo.scale', { by: 2 }, { upload: [1, 2, 3] })).toEqual([2, 4, 6]);
    const data = Buffer.alloc(5_000_000, 'robonet');
    expect(Buffer.concat(await all(node, 'demo.echo', {}, { upload: [data] })).equals(data)).toBe(true);
  });

  it('reports invalid messages and the errors of both ends', async () => {
    await expect(all(node, 'demo.scale', { by: 2 }, { upload: ['x'] })).rejects.toMatchObject({ code: 'RN-AGENT-008' });
    await expect(all(node, 'demo.scale', { by: 2 }, { upload: [-1] })).rejects.toMatchObject({
      code: 'RN-DEMO-001',
      exit: 65,
      changedNothing: true,
      message: `${node}: -1 is negative`,
    });
    function* broken() {
      yield 1;
      throw new Error('unreadable');
    }
    await expect(all(node, 'demo.scale', { by: 2 }, { upload: broken() })).rejects.toThrow('unreadable');
  });

  it('is cancelled by leaving the loop, and by its idle timeout', async () => {
    aborted.mockClear();
    for await (const message of platform().streams.open(node, 'demo.stall', {})) if (message === 'started') break;
    await eventually(() => expect(aborted).toHaveBeenCalled());
    await expect(all(node, 'demo.stall', {}, { idleTimeoutMs: 20 })).rejects.toMatchObject({ code: 'RN-MESH-021' });
  });
});

it('an upload that progresses outlasts the idle timeout', async () => {
  async function* upload() {
    for (let count = 0; count < 8; count += 1) yield systemClock.sleep(500).then(() => 1);
  }
  expect(await all('shed', 'demo.count', {}, { upload: upload(), idleTimeoutMs: 2_000 })).toEqual([8]);
});

it('a subscription receives from all members, also after one has restarted', async () => {
  const got = new Set();
  const subscription = await platform().topics.subscribe('demo.news', ({ text }) => void got.add(text));
  for (const index of [0, 1]) platform(index).topics.publish('demo.news', { text: `from ${index}` });
  await eventually(() => expect(got).toEqual(new Set(['from 0', 'from 1'])));
  await mesh.agents[1].stop();
  await mesh.agents[1].start();
  await eventually(() => {
    platform(1).topics.publish('demo.news', { text: 'again' });
    expect(got).toContain('again');
  });
  subscription.close();
}, 90_000);

it('a reader learns at once that the serving node is banned', async () => {
  const stream = platform().streams.open('shed', 'demo.stall', {}, { idleTimeoutMs: 15_000 });
  await stream.next();
  await mesh.agents[0].robonet(['node', 'bar', 'shed']);
  await expect(stream.next()).rejects.toThrow(/shed .*banned/);
});
