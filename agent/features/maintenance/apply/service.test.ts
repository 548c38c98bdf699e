import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { start } from './service.ts';

test('a node finds and checks an upload that another node has sent than the one that asks', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-apply-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const staging = { pathOf: (_, from) => join(folder, from), remove: (_, from) => rmSync(join(folder, from)) };
  const { highRiskCommands } = start({
    state: { file: () => ({ readJson: () => ({}) }) },
    machine: { use: () => ({}) },
    members: { list: () => [{ aid: 'a' }, { aid: 'b' }] },
    use: async () => ({ staging }),
  });
  writeFileSync(join(folder, 'a'), 'altered');
  const providing = highRiskCommands['apply.provide']({ what: '', manifest: hash('sha256', 'signed') }, { from: 'b' });
  await expect(providing).rejects.toThrow('not the one that was approved');
});
