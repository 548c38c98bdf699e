import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import type { AgentClient } from '#agent/api/client.ts';
import { filesAt, sendInput } from './task-input.ts';

test('a file that cannot go with a command is named, with the reason in words', async () => {
  await expect(filesAt(['/nowhere/script.py'])).rejects.toThrow(
    '/nowhere/script.py cannot be sent with the command: there is no such file',
  );
  await expect(filesAt(['/tmp'])).rejects.toThrow('/tmp cannot be sent with the command: it is not a file');
  await expect(filesAt(['/proc/version'])).rejects.toThrow('it does not report its size');
});

test('two files of one name do not lie on top of each other', async () => {
  await expect(filesAt([import.meta.filename, import.meta.filename])).rejects.toThrow(
    'two files are called task-input.test.ts',
  );
});

test.each([
  ['is gone', (path: string) => rmSync(path), []],
  ['is shorter', (path: string) => truncateSync(path, 2), ['wh']],
])(
  'where a file %s by the time it is sent, the input ends there, and nothing takes its place (K-22)',
  async (_what, harm, expected) => {
    const folder = mkdtempSync(join(tmpdir(), 'task-input-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'script');
    writeFileSync(path, 'whole');
    const files = await filesAt([path]);
    harm(path);
    const sent: (string | null)[] = [];
    const call = async (_method, _input, { body }) => sent.push(...(await Array.fromAsync(body, String)));
    await sendInput({ call } as unknown as AgentClient, 'task', files, Readable.from(['standard input']));
    expect(sent).toEqual(expected);
  },
);
