import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startFakeAgent } from '#test/kit/fake-agent.ts';
import { contract } from './contract.ts';

test('`volume get` overwrites no file', async () => {
  const agent = await startFakeAgent({ async *'volumes.export'() {}, 'volumes.list': () => [] });
  onTestFinished(() => agent.stop());
  const folder = mkdtempSync(join(tmpdir(), 'robonet-get-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'notes'), 'mine');
  const { err } = await agent.robonet(['volume', 'get', 'db/data', 'notes', folder]);
  expect(err).toContain('notes exists');
});

test('a path cannot leave its volume', () => {
  const isValid = (path) => contract.api['volumes.export'].input.safeParse({ volume: 'db', path }).success;
  expect(['a/b', '../b', 'a/../../b', '/b'].filter(isValid)).toEqual(['a/b']);
});
