import { expect, test } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { COMMANDS_BY_METHOD } from './dry-run-rights.ts';

test('each listed command exists and has a dry run', () => {
  for (const command of Object.values(COMMANDS_BY_METHOD).flatMap((commands) => commands.split(', '))) {
    const verb = command.split(' ').reduce((parent, name) => parent?.verbs?.find((each) => each.name === name), robonetProgram);
    expect(
      verb?.options?.map(({ flags }) => flags),
      command,
    ).toContain('--dry-run');
  }
});
