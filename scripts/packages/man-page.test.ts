import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { program as provisionProgram } from '#provisioner/commands/program.ts';
import { manPage } from './man-page.ts';

const frame = { date: '2026-12-01', files: [['/etc/x', 'What it is.']], seeAlso: ['ssh(1)'] } as const;

/** As `man` shows it on a wide terminal; what groff has to complain about comes first. */
function shown(page: string): string {
  return execFileSync('sh', ['-c', 'groff -man -Tutf8 -ww -P-cbou -rLL=1000n 2>&1'], {
    input: page,
    encoding: 'utf8',
    env: { PATH: process.env['PATH'] },
  });
}

test.each([robonetProgram, provisionProgram])(
  'the manual of $name names every verb and option, in sound roff',
  (program) => {
    const text = shown(manPage(program, '1.2.3', frame));
    expect(text).not.toMatch(/^(troff|grotty|groff):/m);
    const missing: string[] = [];
    const look = (
      { name, verbs = [], options = [] }: Pick<ProgramSpec, 'name' | 'verbs' | 'options'>,
      path: string,
    ): void => {
      if (!text.includes(path)) missing.push(path);
      for (const { flags, hidden } of options)
        if (hidden !== true && !text.includes(flags)) missing.push(`${name} ${flags}`);
      for (const verb of verbs) if (verb.hidden !== true) look(verb, `${path} ${verb.name}`);
    };
    look(program, program.name);
    expect(missing).toEqual([]);
    expect(text.split('\n').length).toBeGreaterThan(100);
  },
);

test('what roff would take for a command stays text', () => {
  const summary = String.raw`.dots, 'quotes', C:\names, dots… and --dashes stay`;
  expect(shown(manPage({ name: 'x', summary, description: summary } as ProgramSpec, '1', frame))).toContain(summary);
});
