/** Parses `--volume`, and reports where a deployed service's volumes are. */
import type { AgentClient } from '#agent/api/client.ts';
import { describeCopies } from '#agent/features/deploy/volumes/public/describe-copies.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { ServiceSpec } from './spec.ts';
import { parseDuration } from '#core/terminal/duration.ts';

export interface VolumeOption {
  readonly name: string;
  /** The path at which a container mounts the volume. */
  readonly target: string | undefined;
  readonly copies: number | undefined;
  readonly windowMs?: number | undefined;
}

export function parseVolume(text: string): VolumeOption {
  const [, name, target, options = ''] =
    /^([a-zA-Z0-9][\w.-]*)(?::(\/[^,:]*))?((?:,copies=[1-3]|,window=[^,]+)*)$/.exec(text) ?? [];
  const copies = /,copies=(\d)/.exec(options)?.[1];
  const windowText = /,window=([^,]+)/.exec(options)?.[1];
  const window = windowText === undefined ? undefined : parseDuration(windowText);
  if (name === undefined || window?.kind === 'problem')
    throw new Fault(ERROR_CODE.invalidCommandLine, printable(`'${text}' is not a volume`), {
      next: advise`Write NAME, or NAME:/path for a container, and optionally ,copies=1 to 3 and ,window=10s. ${inTerminal('For a folder of the node, use --write.')}`,
    });
  return { name, target, copies: copies === undefined ? undefined : Number(copies), windowMs: window?.value };
}

export function withVolumes(base: ServiceSpec['volumes'], options: readonly VolumeOption[]): ServiceSpec['volumes'] {
  if (options.length === 0) return base;
  return {
    ...base,
    ...Object.fromEntries(
      options.map(({ name, copies, windowMs }) => [
        name,
        { ...base?.[name], ...(copies !== undefined && { copies }), ...(windowMs !== undefined && { windowMs }) },
      ]),
    ),
  };
}

export async function reportVolumes(
  client: AgentClient,
  service: string,
  { output, signal }: VerbContext,
): Promise<void> {
  const views = await client
    .call('volumes.list', { volume: service }, { signal })
    .catch((error: unknown) => (isFault(error, ERROR_CODE.volumeNotFound) ? [] : Promise.reject(error)));
  const placeOf = (view: (typeof views)[number]): string => {
    // Just after a start no standby is complete yet. `status` tells if that lasts.
    const hasStandbys = view.pinned === null || view.waitReason !== undefined;
    const copies = hasStandbys
      ? `; copies: ${describeCopies(view)}`
      : `, and ${service} is pinned there: ${view.pinned}`;
    return view.holder + copies;
  };
  for (const [place, group] of Map.groupBy(
    views.filter((view) => view.service === service),
    placeOf,
  )) {
    const names = group.map(({ name }) => name).join(', ');
    const subject = group.length === 1 ? `The volume ${names} is` : `The volumes ${names} are`;
    output.note(printable(`${subject} on ${place}.`));
  }
}
