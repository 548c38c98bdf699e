import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const commandLineFaults = {
  'RN-CLI-001': {
    title: 'invalid command line',
    why: 'A command, option or argument is unknown, missing or invalid.',
    effect: 'Nothing was done.',
    changedNothing: true,
    next: 'Run the same command with --help.',
    retry: 'never',
    exit: EXIT.usage,
  },
  'RN-CLI-002': {
    title: 'an unexpected error',
    why: 'This is most likely a bug in roboNet.',
    effect: 'The command may have taken effect. Check before trying again.',
    next: 'Run the same command with -v and report what it prints.',
    retry: 'later',
    exit: EXIT.failed,
  },
  'RN-CLI-003': {
    title: 'interrupted',
    why: 'Ctrl-C or a termination signal arrived before the command finished.',
    effect: 'Work in progress was stopped safely.',
    next: 'Run the same command again; finished parts are not repeated.',
    retry: 'now',
    exit: EXIT.interrupted,
  },
  'RN-CLI-004': {
    title: 'the output could not be written',
    why: 'Standard output is redirected to a full disk or a failing device.',
    effect: 'The command may have taken effect, but some or all of its output is lost.',
    next: 'Free disk space or redirect elsewhere, then check the result (`robonet status`, `robonet invite list`).',
    retry: 'later',
    exit: EXIT.failed,
  },
} as const satisfies Record<string, FaultEntry>;
