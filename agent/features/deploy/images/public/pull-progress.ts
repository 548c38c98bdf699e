/** Pulls an image, and shows the progress. */
import type { ClientOptions } from '#agent/api/client.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { assert } from '#core/errors/assert.ts';
import { printable } from '#core/terminal/table.ts';

interface PullOptions {
  /** Query the registry even if the mesh already has an image with this name. */
  readonly refresh?: boolean;
  /** Query the registry even if the image with this name was pushed. */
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
