import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { features } from '#agent/features.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { startAgent } from '#agent/runtime/runtime.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { eventually } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { startUi } from '#test/kit/ui.ts';

test('`robonet ui` moves to another member when the node that it uses is removed', { timeout: 120_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'removed-'));
  const env = { HOME: join(folder, 'home') };
  const [a, b] = await Array.fromAsync(['a', 'b'], (name) =>
    startAgent({
      features,
      settings: { ...settingsSchema.parse({}), discovery: false, port: 0, name, source: null },
      stateDirectory: join(folder, name, 'state'),
      runDirectory: join(folder, name),
      createNode: (options) => createMeshNode({ ...options, listenHosts: ['127.0.0.1'] }),
      log: () => undefined,
      fatal: (error) => expect.unreachable(String(error)),
    }),
  );
  onTestFinished(() => Promise.all([a.stop(), b.stop()]).then(() => rmSync(folder, { recursive: true })));
  const must = async (...words) => {
    const { code, err } = await runRobonet(a.socketPath, words, undefined, env);
    expect(code, err).toBe(0);
  };
  const { fingerprint } = b.node.status().self;
  await must('init', 'home');
  await b.node.join({ mode: 'request', mesh: null, expect: null, peers: [`127.0.0.1:${a.node.port}`] });
  await eventually(() => a.node.approve(fingerprint));
  await eventually(() => must('context', 'add', `127.0.0.1:${b.node.port}`, '--fingerprint', fingerprint));
  const ui = await startUi(['--context', 'home'], env);
  onTestFinished(ui.stop);
  const via = async () => (await ui.post('page', { panel: 'nodes' })).via;
  expect(await via()).toBe('b');

  await must('node', 'retire', 'b', '--yes');
  await eventually(async () => expect(await via()).toBe('a'));
});
