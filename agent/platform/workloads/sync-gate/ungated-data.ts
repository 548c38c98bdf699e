/** Reads the records of ../shell/sync-gate/ungated-data.pl, and of the containers that ../shell/kept-containers.sh keeps. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { trySystemCall } from '#core/node/try-system-call.ts';
import { networkScript } from '../container-network.ts';
import { UNGATED_DATA } from '../containers.ts';
import { rootShells } from '../root-shell.ts';
import type { Gap } from './calls.ts';

interface UngatedRecord {
  readonly kind: string;
  readonly container: string;
}

/** Returns the records whose target exists. A target that the agent may not look at does. */
function recordsOf(service: string): readonly UngatedRecord[] {
  const folder = join(UNGATED_DATA, service);
  const isGone = (name: string): boolean =>
    trySystemCall(() => statSync(join(folder, name), { throwIfNoEntry: false }) === undefined) === true;
  return (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => !isGone(name))
    .map((name) => {
      const [kind = '', container = ''] = name.split(' ');
      return { kind, container };
    });
}

export function lastingGapOf(service: string): Gap | undefined {
  const record = recordsOf(service).find(({ kind }) => kind !== 'kept');
  if (record === undefined) return undefined;
  const gap = { cause: 'synchronous-writes', container: record.container || undefined } as const;
  return record.kind === 'beside' ? { ...gap, isBesideFile: true } : gap;
}

export function keptContainersOf(service: string): readonly string[] {
  return [...new Set(recordsOf(service).flatMap(({ kind, container }) => (kind === 'kept' ? [container] : [])))];
}

/** Unlike a new unit, a root shell also starts during a shutdown. */
const callAsRoot = async (service: string, call: string): Promise<string> =>
  String(await rootShells.run(['timeout', '120', '/bin/sh', '-c', networkScript(service, call)]));

export async function findFileBeside(service: string): Promise<string | undefined> {
  const [first] = (
    await callAsRoot(service, 'command -v podman >/dev/null || exit 0; with_containers files_beside')
  ).split('\n');
  return first || undefined;
}

export async function removeKeptContainers(service: string): Promise<void> {
  if (keptContainersOf(service).length > 0) await callAsRoot(service, 'remove_kept_containers');
}
