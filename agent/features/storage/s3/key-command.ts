/** `robonet store s3-key`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import { accessOf, addKey } from './public/changes.ts';
import { otherNode, requireReachable, shellVariables } from './s3-command.ts';

export async function add(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const wanted = {
    name: invocation.argument(0) ?? '',
    buckets: [...invocation.texts('bucket')],
    readOnly: invocation.flag('readOnly'),
  };
  const [url] = (await clientFor(invocation).call('s3.status', {}, { signal: context.signal })).urls;
  if (invocation.flag('env'))
    requireReachable(url, await otherNode(invocation), { effect: 'No key was added.', changedNothing: true });
  return runChange(addKey, wanted, invocation, context, {
    document: 'store-s3-key',
    print({ result: key }, { output }) {
      if (key == null) return;
      if (invocation.flag('env')) output.line(...shellVariables(url, key));
      else
        output.line(
          ...renderPairs([
            ['may', accessOf(key)],
            ['access key', key.accessKeyId],
            ['secret key', key.secretAccessKey],
          ]),
        );
      output.note(
        'the secret key is not shown again',
        ...(url === undefined ? ['the endpoint is off on this node; start it with `robonet store s3`'] : []),
      );
    },
  });
}

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const keys = await clientFor(invocation).call('s3.keys', {}, { signal });
  output.document('store-s3-keys', { keys });
  const headings = ['NAME', 'ACCESS KEY', 'MAY', 'AUTHOR'];
  const rows = keys.map((key) =>
    [key.name, key.accessKeyId, key.ended === null ? accessOf(key) : `nothing: ${key.ended}`, key.author].map((cell) =>
      printable(cell),
    ),
  );
  if (keys.length > 0) output.table(headings, rows);
  else output.note('no S3 keys; add one with `robonet store s3-key add NAME --bucket BUCKET`');
  return undefined;
}
