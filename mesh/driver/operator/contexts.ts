/** The meshes that a user operates from this computer: each one's pinned id and the members that may speak for it. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { KnownMember } from './protocol.ts';
import { asInvokingUser, CONTEXTS_FILE, type Environment } from './user-folder.ts';

/** The name of the context that stands for the agent on this computer. */
export const LOCAL_CONTEXT = 'local';

export const knownMember = z.object({
  aid: z.string(),
  name: z.string(),
  address: z.string().nullable(),
  establishment: z.string().nullable(),
  mayStartWork: z.boolean().optional(),
});
const context = z.looseObject({ name: z.string(), meshId: z.string(), members: z.array(knownMember) });
const file = z.looseObject({ current: z.string().nullable(), contexts: z.array(context) });

export type MeshContext = z.infer<typeof context>;
export type Contexts = z.infer<typeof file>;

export function readContexts(env: Environment): Contexts {
  return withFile(env, (path) =>
    existsSync(path) ? file.parse(JSON.parse(readFileSync(path, 'utf8').trim())) : { current: null, contexts: [] },
  );
}

export function updateContexts(env: Environment, change: (before: Contexts) => Partial<Contexts>): void {
  const before = readContexts(env);
  const after = { ...before, ...change(before) };
  if (JSON.stringify(after) === JSON.stringify(before)) return;
  withFile(env, (path) => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const temporary = `${path}.${randomUUID()}`;
    writeFileSync(temporary, `${JSON.stringify(after, null, 2)}\n`, { mode: 0o600, flush: true });
    renameSync(temporary, path);
  });
}

/** Saves a mesh as the newest context and returns its name. Another mesh of the same name is kept. */
export function addContext(
  env: Environment,
  mesh: { readonly id: string; readonly name: string },
  members: readonly KnownMember[],
): string {
  const { contexts } = readContexts(env);
  const others = contexts.filter(({ meshId }) => meshId !== mesh.id);
  const isTaken = mesh.name === LOCAL_CONTEXT || others.some((other) => other.name === mesh.name);
  const name =
    contexts.find(({ meshId }) => meshId === mesh.id)?.name ??
    (isTaken ? `${mesh.name}-${mesh.id.slice(0, 6)}` : mesh.name);
  updateContexts(env, () => ({
    current: null,
    contexts: [...others, { name, meshId: mesh.id, members: [...members] }],
  }));
  return name;
}

export function findContext({ contexts }: Contexts, name: string): MeshContext {
  const found = contexts.find((each) => each.name === name);
  if (found !== undefined) return found;
  const names = [LOCAL_CONTEXT, ...contexts.map((each) => each.name)].join(', ');
  throw new Fault(ERROR_CODE.invalidCommandLine, `there is no context '${name}'`, {
    next: `Use one of ${names}, or run \`robonet context add HOST\`.`,
  });
}

function withFile<Result>(env: Environment, action: (path: string) => Result): Result {
  return asInvokingUser(env, (folder) => {
    const path = join(folder, CONTEXTS_FILE);
    try {
      return action(path);
    } catch (error) {
      throw new Fault(
        ERROR_CODE.contextsUnusable,
        `cannot use ${path}: ${error instanceof z.ZodError ? 'it is damaged' : messageOf(error)}`,
        { cause: error },
      );
    }
  });
}
