import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const root = resolve(import.meta.dirname, '../..');

test('a misspelt option name, or one of another kind, is a type error', () => {
  const folder = mkdtempSync(join(tmpdir(), 'option-names-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const lines = [
    `import type { Invocation } from '${root}/core/node/command-line/invocation.ts';`,
    "export const good = (given: Invocation) => [given.flag('dryRun'), given.text('socket'), given.number('timeout'), given.texts('needs')];",
    "export const misspelt = (given: Invocation) => given.flag('dryrun');",
    "export const otherKind = (given: Invocation) => given.flag('timeout');",
  ];
  writeFileSync(join(folder, 'command.mts'), lines.join('\n'));
  const project = {
    extends: join(root, 'tsconfig.pure.json'),
    include: [],
    files: ['command.mts', join(root, 'agent/option-names.ts')],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(project));
  const { stdout } = spawnSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc')], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect(stdout.match(/^\S+\(\d+/gm)).toEqual(['command.mts(3', 'command.mts(4']);
});
