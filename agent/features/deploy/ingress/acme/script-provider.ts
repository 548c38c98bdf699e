/** Runs the owner's script as `SCRIPT present|cleanup NAME. VALUE`, as lego's `exec` does, with the token as input. */
import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { Platform } from '#agent/platform/feature.ts';
import { MINUTE } from '#core/time/time.ts';
import type { DnsProvider, ProviderOptions } from './provider.ts';

export function script(
  { endpoint = '', token }: ProviderOptions,
  { workloads }: Pick<Platform, 'workloads'>,
): DnsProvider {
  const run = async (action: string, name: string, value: string): Promise<void> => {
    const launch = await workloads.launcher();
    const hook = launch({
      kind: 'action',
      name: 'DNS script',
      id: randomBytes(16).toString('hex'),
      command: [endpoint, action, `${name}.`, value],
      environment: {},
      timeoutMs: 5 * MINUTE,
      memoryBytes: null,
      // Under the user that runs tasks, any member's task could read the token.
      grant: { user: 'root' },
      hasInput: true,
    });
    hook.stdin?.end(`${token}\n`);
    hook.stdout.resume();
    const [code, complaint] = await Promise.all([hook.exited, text(hook.stderr)]);
    if (code !== 0) throw new Error(`${endpoint} ${hook.describeExit()}: ${complaint.trim().split('\n').at(-1) ?? ''}`);
  };
  return {
    addText: (name, value) => run('present', name, value),
    removeText: (name, value) => run('cleanup', name, value),
  };
}
