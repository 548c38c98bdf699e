/** The fixture has each command in the manual of release 0.7, with its flags. A flag may since be hidden. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { program as provisionProgram } from '#provisioner/commands/program.ts';

const programs = { robonet: robonetProgram, provision: provisionProgram };
const lines = readFileSync(new URL('fixtures/released-commands.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');

test.each(lines.map((line) => line.split(/ (?=--)/)))('%s has its help and its flags', async (command, ...flags) => {
  const [name, ...words] = command.split(' ');
  const printed = [];
  const output = { write: (text) => printed.push(text) };
  const { signal } = new AbortController();
  const code = await runProgram(programs[name], {
    argv: command === 'robonet' ? ['help', 'all'] : [...words, '--help'],
    env: {},
    stdout: output,
    stderr: output,
    signal,
  });
  const help = printed.join('');
  expect(code).toBe(0);
  expect(help).toContain(`Usage: ${command}`);
  const verb = words.reduce((parent, word) => parent?.verbs.find((each) => each.name === word), programs[name]);
  const hidden = (verb?.options ?? []).filter((option) => option.hidden).map((option) => option.flags);
  const known = [help, ...hidden].join(' ').split(/[^\w-]+/);
  expect(flags.filter((flag) => !known.includes(flag))).toEqual([]);
});
