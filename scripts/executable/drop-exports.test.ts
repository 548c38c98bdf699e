import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dropExports } from './drop-exports.ts';

/** Which file the dynamic linker chose for each symbol of each file. */
function bindingsOf(path) {
  const env = { LD_DEBUG: 'bindings', LD_BIND_NOW: '1' };
  const { status, stderr } = spawnSync(path, ['-e', '0'], { env, encoding: 'utf8', maxBuffer: 1e8 });
  expect(status).toBe(0);
  return new Set(stderr.replaceAll(path, 'node').match(/binding file .*? symbol `\w+'/g));
}

test('this very Node loses the names for addons, and every symbol is bound as before', { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-exports-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const changed = join(folder, 'node');
  const node = readFileSync(process.execPath);
  const result = dropExports(node);
  writeFileSync(changed, result, { mode: 0o755 });
  const exported = '_ZN2v87Isolate10GetCurrentEv\0';
  expect(result.indexOf(exported)).not.toBe(node.indexOf(exported));
  const before = bindingsOf(process.execPath);
  expect([...before].filter((line) => /libstdc\+\+.* to node /.test(line))).not.toEqual([]);
  expect(bindingsOf(changed)).toEqual(before);
});
