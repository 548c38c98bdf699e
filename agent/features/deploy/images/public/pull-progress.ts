/** Pulls an image, and shows the progress. */
import type { ClientOptions } from '#agent/api/client.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { assert } from '#core/errors/assert.ts';
import { printable } from '#core/terminal/table.ts';

interface PullOptions {
  /** Ask the registry even if the mesh has the name. */
  readonly refresh?: boolean;
  /** Ask it even if the name was pushed. */
  readonly replace?: boolean;
}

export async function pullImage(
  client: ApiCaller<ClientOptions>,
  image: string,
  { output, signal }: Pick<Runner, 'output' | 'signal'>,
  { refresh = false, replace = false }: PullOptions = {},
): Promise<ImagePin> {
  let result: ImagePin | undefined;
  for await (const { text, pin } of client.stream('images.pull', { image, refresh, replace }, { signal })) {
    if (pin === undefined) output.note(printable(text));
    result = pin;
  }
  assert(result !== undefined, 'a pull ends with its pin');
  return result;
}
