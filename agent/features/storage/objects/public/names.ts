/** Object names as typed, and as paths. */
import type { AgentClient } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ObjectInfo } from './object-info.ts';

export function asFolder(name: string): string {
  return name === '' || name === '/' ? '' : name.replace(/\/?$/, '/');
}

/** The folders that hold these names, each with its final slash. */
export function foldersOf(names: Iterable<string>): Set<string> {
  return new Set([...names].flatMap((name) => [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index + 1))));
}

export async function* objectsUnder(
  client: AgentClient,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<ObjectInfo> {
  for (let after: string | null = ''; after !== null;) {
    const page: { objects: ObjectInfo[]; next: string | null } = await client.call(
      'objects.list',
      { prefix, after },
      { signal, timeoutMs: 0 },
    );
    yield* page.objects;
    after = page.next;
  }
}

/** The latest version of each name under a prefix, deletions included. */
export async function latestUnder(client: ApiCaller, prefix: string, signal?: AbortSignal): Promise<ObjectInfo[]> {
  const latest: ObjectInfo[] = [];
  for await (const object of client.stream('objects.versions', { name: prefix, isPrefix: true }, signal && { signal }))
    if (object.name !== latest.at(-1)?.name) latest.push(object);
  return latest;
}

/** The retained versions of each name under a prefix, newest first. */
export async function historyUnder(
  client: ApiCaller,
  prefix: string,
  signal: AbortSignal,
): Promise<Map<string, ObjectInfo[]>> {
  return Map.groupBy(
    await Array.fromAsync(client.stream('objects.versions', { name: prefix, isPrefix: true }, { signal })),
    ({ name }) => name,
  );
}
