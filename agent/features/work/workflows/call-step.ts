/** Runs a `call` step, which calls an API method, and finds out whether the work that the method did has failed. */
import type { Listing } from '#agent/features/storage/objects/contract.ts';
import { isFolderMarker } from '#agent/features/storage/objects/public/file-attributes.ts';
import type { CallOptions } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { AttemptRequest } from './contract.ts';
import { callable } from './methods.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import type { Outcome } from './public/schemas.ts';
import { followRequest } from './run-request.ts';
import { failureOfStartedWork } from './started-work.ts';
import { outcomeOf } from './stored-values.ts';

/** The methods that stream the output of a command, and end with its exit code. */
const COMMAND_METHODS = ['services.exec', 'terminal.open'];
/** How much of the end of a command's standard error a failed step reports. */
const ERROR_BYTES_MAX = 300;

/** The API for a method whose name is known only at run time. */
interface UntypedApi {
  call(method: string, input: unknown, options: CallOptions): Promise<unknown>;
  stream(method: string, input: unknown, options: CallOptions): AsyncIterable<unknown>;
}

interface CommandItem {
  readonly stream?: string;
  readonly data?: string;
  readonly code?: number;
}

/** The output of a streaming method is its last item. */
export async function runCall(
  platform: Platform,
  attempt: AttemptRequest,
  principal: Principal,
  stop: AbortSignal,
): Promise<Outcome> {
  const { activity, isOutputUsed } = attempt;
  const { call = '', with: input = {} } = activity;
  const api = platform.as(principal).api as UntypedApi;
  const signal = AbortSignal.any([stop, platform.signal]);
  let output: unknown;
  if (call === 'objects.list' && !Object.hasOwn(input ?? {}, 'limit'))
    output = await listAll(api, input ?? {}, { signal });
  else if (COMMAND_METHODS.includes(call)) output = await lastItemOfCommand(api.stream(call, input, { signal }));
  else if ((await callable(platform.features, call)).streams === undefined)
    output = await api.call(call, input, { signal });
  else {
    for await (const item of api.stream(call, input, { signal })) output = item;
    stop.throwIfAborted();
  }
  const failure = await failureOfStartedWork(output, {
    platform: platform.as(principal),
    request: attempt,
    stop,
    signal,
  });
  if (failure !== undefined) return { error: failure };
  // A sentence or a change to a service may return a high-risk request, as for a service with a grant. The change is made only once
  // that request is approved.
  const mayAwaitApproval = call.startsWith('services.') || call === 'language.run';
  const request = mayAwaitApproval ? (output as { readonly request?: unknown } | null | undefined)?.request : undefined;
  const { error } =
    typeof request === 'string' ? await followRequest(platform, { request, skipped: [] }, stop) : { error: undefined };
  return error === undefined ? outcomeOf(platform.api, output, isOutputUsed) : { error };
}

/** Returns the item with a command's exit code. Throws, with the end of its standard error, unless that code is 0. */
export async function lastItemOfCommand(items: AsyncIterable<unknown>): Promise<CommandItem> {
  let stderr = Buffer.alloc(0);
  let last: CommandItem = {};
  for await (last of items as AsyncIterable<CommandItem>)
    if (last.stream === 'stderr')
      stderr = Buffer.concat([stderr, Buffer.from(last.data ?? '', 'base64')]).subarray(-ERROR_BYTES_MAX);
  if (last.code === 0) return last;
  const end = last.code === undefined ? 'ended without an exit code' : `exited with code ${String(last.code)}`;
  const cause = stderr.toString().trim();
  throw new Error(`the command ${end}${cause === '' ? '' : `: ${cause}`}`);
}

/**
 * Calls `objects.list` for every page and joins the results, because a step cannot loop over pages and one page would
 * silently leave files out. Drops the markers of empty folders, which are not files.
 */
async function listAll(api: UntypedApi, input: object, options: CallOptions): Promise<Listing> {
  const all = (await api.call('objects.list', input, options)) as Listing;
  while (all.next !== null) {
    if (all.objects.length + all.folders.length > LIMITS.batchedItemsMax)
      throw new Error(`the folder has more than ${String(LIMITS.batchedItemsMax)} files; give a longer prefix`);
    const { objects, folders, next } = (await api.call(
      'objects.list',
      { ...input, after: all.next },
      options,
    )) as Listing;
    Object.assign(all, { objects: [...all.objects, ...objects], folders: [...all.folders, ...folders], next });
  }
  return { ...all, objects: all.objects.filter((object) => !isFolderMarker(object)) };
}
