/**
 * What a verb needs of the machine, and what of that is missing. Plain JavaScript: it runs before anything is installed, also on a Node that is too old.
 * It only looks; installing is `install.mjs`.
 */
import { accessSync, constants } from 'node:fs';

const nodeMajorMin = 26;

/** Folders that hold system commands even when the PATH of an ordinary user leaves them out. */
const commandFolders = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

/** Why this machine cannot run the project at all; undefined when it can. */
export function unfitMachine({ verb, platform, architecture, nodeVersion, glibc }) {
  const major = Number(nodeVersion.split('.')[0]);
  if (!(major >= nodeMajorMin)) return `Node ${nodeVersion} runs this script; install version ${nodeMajorMin} or newer`;
  if (platform !== 'linux' && verb === 'prepare') return undefined;
  if (platform !== 'linux')
    return `this system is ${platform}; the agent, its tests and the demo need Linux (a virtual machine will do). \`npm pack\` builds the commands here`;
  if (architecture !== 'x64' && architecture !== 'arm64')
    return `this processor is ${architecture}; robonet is built on x64 and arm64`;
  if (!glibc)
    return 'this system has no GNU C library (Alpine and other musl systems); the Node that the project brings needs glibc 2.28 or newer';
  return undefined;
}

/** The packages of a verb that are not there, as names for apt-get. */
export function missingPackages({ needs, verb, words, architecture, isThere }) {
  return wantedGroups({ needs, verb, words, architecture })
    .flatMap((group) => needs[group])
    .filter((entry) => !isInstalled(entry, isThere));
}

/** Whether the command or file is there that proves a package. */
export function isInstalled(entry, exists = isThere) {
  return exists(entry.proof) || (entry.orProof !== undefined && exists(entry.orProof));
}

/** True when a command is in a system folder or an absolute path exists. */
export function isThere(proof) {
  const candidates = proof.startsWith('/')
    ? [proof]
    : [...commandFolders, ...(process.env.PATH ?? '').split(':')].map((folder) => `${folder}/${proof}`);
  return candidates.some((path) => {
    try {
      accessSync(path, constants.F_OK);
      return true;
    } catch {
      // Not there, or not readable: the same to us.
      return false;
    }
  });
}

/** The part of the lockfile that is installed differently or not at all; an empty list means node_modules is up to date. */
export function staleModules({ lock, installed, architecture }) {
  const stale = [];
  for (const [path, entry] of Object.entries(lock.packages)) {
    if (path === '' || entry.link) continue;
    const there = installed?.packages?.[path];
    const isToolchain = path === `node_modules/node-linux-${architecture}`;
    if (!there && entry.optional && !isToolchain) continue;
    if (!there || there.version !== entry.version || there.integrity !== entry.integrity) stale.push(path);
  }
  return stale;
}

function wantedGroups({ needs, verb, words, architecture }) {
  const { groups, suites = {} } = needs.verbs[verb];
  const named = selectedSuites(words);
  if (named.length > 0 && named.every((suite) => Object.hasOwn(suites, suite)))
    return [...new Set(named.flatMap((suite) => suites[suite]))];
  return groups.filter((group) => group !== 'arm64-on-x64' || architecture === 'x64');
}

/** The words that are neither an option of the benchmarks nor its value. */
function selectedSuites(words) {
  const takesValue = (word = '') => word.startsWith('--') && !word.includes('=') && word !== '--brief';
  return words.filter((word, index) => !word.startsWith('-') && !takesValue(words[index - 1]));
}
