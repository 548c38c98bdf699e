/** Options that tasks and services share. */
import type { Grant } from '#agent/platform/sandbox/grant.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { type OptionSpec, under } from '#core/node/command-line/verb.ts';
import { reasonOption } from './options.ts';

export const grantOptions: readonly OptionSpec[] = under('Grants (high-risk: an admin confirms, the voters approve)', [
  { flags: '--user <name>', text: 'run as this account, root included, with all its rights' },
  {
    flags: '--device <path>',
    text: 'allow access to a hardware device, such as /dev/video0 (repeatable)',
    repeatable: true,
  },
  { flags: '--write <folder>', text: 'allow writing to a folder (repeatable)', repeatable: true },
  { flags: '--workdir <folder>', text: 'start in this folder' },
  {
    flags: '--secret <variable=name>',
    text: 'put a secret into an environment variable (repeatable)',
    repeatable: true,
  },
  { flags: '--yes', text: 'do not ask for confirmation' },
  reasonOption,
]);

/** Returns the sandbox permissions that the command's options grant, or undefined if there are none. */
export function grantOf(invocation: Invocation): Grant | undefined {
  const given = Object.entries({
    user: invocation.text('user'),
    devices: invocation.texts('device'),
    write: invocation.texts('write'),
    workdir: invocation.text('workdir'),
  }).filter(([, value]) => typeof value === 'string' || (value?.length ?? 0) > 0);
  return given.length === 0 ? undefined : Object.fromEntries(given);
}

export function variablesOf(invocation: Invocation, option: 'env' | 'secret'): Record<string, string> {
  return Object.fromEntries(
    invocation.texts(option).map((text) => {
      const at = text.indexOf('=');
      if (at < 1)
        throw new Fault(
          ERROR_CODE.invalidTask,
          `'${text}' is not a variable; write ${option === 'env' ? '--env NAME=value' : '--secret VARIABLE=NAME'}`,
        );
      return [text.slice(0, at), text.slice(at + 1)];
    }),
  );
}
