/** `robonet plugin dev`: installs a folder whenever it changes, and shows the plugin's log. */
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { digestOf, packageOf, readFiles } from '../package/package.ts';
import { SIGNATURE_FILE } from '../package/signature.ts';
import { withSignature } from './author-command.ts';
import { install } from './install-command.ts';
import { printLogs } from './show-command.ts';

/**
 * How often the folder is checked for changes. Unlike file watching, polling also works on network drives and with
 * editors that replace files.
 */
const POLL_MS = 500;

export async function develop(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const folder = invocation.argument(0) ?? '';
  const { name } = packageOf(readFiles(folder)).manifest;
  const { self } = await client.call('status', {}, { signal });
  const isInstalled = async (): Promise<boolean> =>
    (await client.call('plugins.manifests', {})).some((manifest) => manifest.name === name);
  const wasInstalled = await isInstalled();
  const on = invocation.texts('on').length > 0 || wasInstalled ? invocation.texts('on') : [self.aid];
  let lastDigest = '';
  let lastProblem = '';
  let logs: Promise<void> | undefined;
  const report = (error: unknown): void => {
    if (signal.aborted) return;
    if (!isFault(error)) throw error;
    if (error.message !== lastProblem) output.complain(printable(error.message));
    lastProblem = error.message;
  };
  output.note(
    printable(
      `Watching ${folder}. Ctrl-C ${wasInstalled ? 'leaves the last version installed' : 'removes the plugin'}.`,
    ),
  );
  for (; !signal.aborted; await systemClock.sleep(POLL_MS, { signal }).catch(() => undefined)) {
    try {
      const files = readFiles(folder);
      if (digestOf(files) === lastDigest) continue;
      lastDigest = digestOf(files);
      lastProblem = '';
      const edited = packageOf([...files].filter(([file]) => file !== SIGNATURE_FILE));
      if (edited.manifest.name !== name)
        output.complain(`The plugin's name changed from ${name}. Start this command again.`);
      else
        await install(
          edited.manifest.tier < 3 ? await withSignature(edited, context) : edited,
          on,
          invocation,
          context,
        );
      logs ??= printLogs(client, { name, on, lines: 10, follow: true }, context).catch((error: unknown) => {
        logs = undefined;
        report(error);
      });
    } catch (error) {
      report(error);
    }
  }
  await logs;
  if (!wasInstalled && (await isInstalled())) await client.call('plugins.remove', { name, on: [] });
  return undefined;
}
