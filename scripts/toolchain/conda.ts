import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheFolder } from '#scripts/executable/node-base.ts';

/**
 * A script that installs the conda package `$2` into the prefix `$1`, once. A prefix cannot be moved after
 * installation, so a file marks it as complete.
 */
const INSTALL =
  '[ -e "$1/.complete" ] || { rm -rf "$1" && micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "$2" && touch "$1/.complete"; }';
const COMMAND_NOT_FOUND = 127;

export const LLAMA_CPP = 'llama.cpp=*=cpu*';

/**
 * The path of a program from conda-forge, installed into the cache on first use: `condaProgram('etcd=3.6', 'etcdctl')`.
 * The virtual LAN has no internet, so the first call must happen outside it.
 */
export function condaProgram(spec: string, program: string): string {
  if (!/^\w[\w.-]*(=[\w.*]+){0,2}$/.test(spec))
    throw new Error(`"${spec}" is not NAME, NAME=VERSION or NAME=VERSION=BUILD`);
  const prefix = join(cacheFolder(), 'conda', spec.replaceAll(/[=*]+/g, '-').replace(/-$/, ''));
  mkdirSync(dirname(prefix), { recursive: true });
  const { status } = spawnSync('flock', [`${prefix}.lock`, 'sh', '-c', INSTALL, 'sh', prefix, spec], {
    stdio: ['ignore', 2, 2],
  });
  if (status === COMMAND_NOT_FOUND) throw new Error(`${spec} comes from conda-forge: install micromamba and try again`);
  if (status !== 0) throw new Error(`micromamba could not install ${spec}; its messages are above`);
  const path = join(prefix, 'bin', program);
  if (!existsSync(path)) throw new Error(`${spec} has no program ${program}`);
  return path;
}
