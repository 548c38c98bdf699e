/** Loads an inventory with the `group_vars` and `host_vars` beside it, and resolves the paths that it names. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { resolveFrom } from '#core/node/user-files/paths.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import type { InventoryHost } from './connection.ts';
import { inventoryBytesMax, parseInventory, type VariableFile } from './inventory.ts';

const EXTENSIONS = ['', '.yml', '.yaml', '.json'];

export function loadInventory(file: string, limit?: string): readonly InventoryHost[] {
  const result = parseInventory(read(file), {
    limit,
    variableFiles: (name) => (file === '-' ? [] : variableFiles(join(dirname(file), name))),
  });
  if (result.kind === 'problems') {
    if (result.problems.every(({ text }) => text.startsWith('--limit')))
      throw new Fault(ERROR_CODE.inventoryUnusable, result.problems.map(({ text }) => text).join('\n'), {
        next: `Give --limit the names of hosts or groups in ${file}.`,
      });
    throw new Fault(ERROR_CODE.inventoryUnusable, formatProblems(file, result.problems));
  }
  const secret = (path: string | null): string | null =>
    path === null || path === '-' ? path : resolveFrom(file, path);
  return result.hosts.map((host) => ({
    ...host,
    // Ansible looks for keys in the working directory.
    identityFiles: host.identityFiles.map((path) => (existsSync(path) ? path : resolveFrom(file, path))),
    passwordFile: secret(host.passwordFile),
    sudoPasswordFile: secret(host.sudoPasswordFile),
  }));
}

function variableFiles(stem: string): readonly VariableFile[] {
  const found = EXTENSIONS.map((extension) => stem + extension).find((path) => existsSync(path));
  return (found === undefined ? [] : filesIn(found))
    .map((path) => ({ path, text: read(path) }))
    .filter(({ text }) => !text.startsWith('$ANSIBLE_VAULT;'));
}

function filesIn(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const names = readdirSync(path).filter((name) => !/^\.|~$/.test(name) && EXTENSIONS.includes(extname(name)));
  return names.sort().flatMap((name) => filesIn(join(path, name)));
}

function read(path: string): string {
  const file = readTextFile(path, inventoryBytesMax);
  if (file.kind === 'problem')
    throw new Fault(ERROR_CODE.inventoryUnusable, `the inventory ${path} cannot be used: ${file.why}`, {
      next: 'Check the path, and that you may read the file.',
    });
  return file.text;
}
