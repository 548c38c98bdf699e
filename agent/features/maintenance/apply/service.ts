/** Compares this node's packages and files with an apply file's, and provides them after approval. */
import { hash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { PLACING_FUNCTIONS } from '#agent/features/work/actions/public/placing-script.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE } from '#core/time/time.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import {
  type MachineDifference,
  type MachineState,
  type Manifest,
  manifestSchema,
  type WantedFile,
} from './machine-state.ts';
import { isSummaryOf } from './manifest-text.ts';

const MEMORY_BYTES = 1024 * 1024 * 1024;

/**
 * A shell script that prints one line for each path: `absent`, `is DIGEST MODE USER UID GROUP GID`, or why it cannot be
 * written.
 */
const DESCRIBE = `${PLACING_FUNCTIONS}
for each; do (
  test -e "\${each%/*}/" || { echo absent; exit; }
  enter "$each"; expect_file
  test -e "$place" || { echo absent; exit; }
  echo "is $(sha256sum <"$place" | cut -c1-64) $(stat -c '%04a %U %u %G %g' -- "$place")"
) || test $? = 3 || echo "$each cannot be read"; done`;

/** A shell script that writes its standard input to one file. Its arguments are PATH DIGEST NEW_MODE MODE OWNER. */
const WRITE = `${PLACING_FUNCTIONS}
umask 022; mkdir -p -- "\${1%/*}/" || exit 4
enter "$1"; expect_file
forced_rights=$4 forced_owner=$5
install_file "$2" "$3" replace cat`;

/**
 * A shell script that restarts the given systemd units. It reloads systemd first, because a written file may be a unit.
 */
const RESTART =
  'systemctl daemon-reload && systemctl restart -- "$@" 2>/dev/null || { echo "it failed; see robonet logs --unit $1"; exit 1; }';

const failureOf =
  (step: string) =>
  (cause: unknown): never => {
    throw new Fault(ERROR_CODE.approvedCommandFailed, `${step}: ${messageOf(cause)}`, { cause });
  };

export function start(platform: Platform): Service<'apply'> {
  const { authority, workloads, state } = platform;
  /**
   * The list of paths that were written and whose units were restarted. Any other path counts as different, so an
   * interrupted run is repeated, and no node can test guesses about the content of other files.
   */
  const record = state.file({ name: 'written.json', isCache: true });
  const written = new Set(record.readJson((json) => z.array(z.string()).parse(json)).value);

  const asRoot = async (
    name: string,
    script: string,
    words: readonly string[],
    timeoutMs: number,
    input?: Uint8Array,
  ): Promise<string> => {
    const run = (await workloads.launcher())({
      kind: 'action',
      name,
      id: randomBytes(16).toString('hex'),
      command: ['/bin/sh', '-c', script, 'sh', ...words],
      environment: {},
      timeoutMs,
      memoryBytes: MEMORY_BYTES,
      grant: { user: 'root' },
      hasInput: input !== undefined,
    });
    run.stdin?.end(input);
    const [code, output, errors] = await Promise.all([run.exited, text(run.stdout), text(run.stderr)]);
    if (code === 0) return output;
    const lines = `${output}${errors}`.trim().split('\n');
    throw new Fault(ERROR_CODE.approvedCommandFailed, `${name}: ${lines.at(-1) || run.describeExit()}`);
  };

  const apt = platform.machine.use(PACKAGES);
  const missingOf = (packages: readonly string[]): Promise<string[]> =>
    apt.missing(packages).catch(failureOf('list of packages'));

  /**
   * Compares this node with the wanted state. Files are read as root, so only an admin learns anything about a path
   * that no apply file has written.
   */
  const compare = async ({ packages, files: wanted }: MachineState, isAdmin: boolean): Promise<MachineDifference> => {
    const files = wanted.filter(({ path }) => isAdmin || written.has(path));
    const paths = files.map(({ path }) => path);
    const [missing, listing] = await Promise.all([
      missingOf(packages),
      paths.length === 0 ? '' : asRoot('check of files', DESCRIBE, paths, LIMITS.compareMsMax),
    ]);
    const lines = listing.split('\n');
    const difference: MachineDifference = {
      missing,
      files: wanted.filter((file) => !files.includes(file)).map(({ path }) => ({ path })),
      obstacles: [],
    };
    for (const [index, file] of files.entries()) {
      const line = lines[index] ?? '';
      if (line !== 'absent' && !line.startsWith('is ')) difference.obstacles.push(line);
      else if (!written.has(file.path) || !matches(file, line))
        difference.files.push({ path: file.path, exists: line !== 'absent' });
    }
    return difference;
  };

  const provide = async ({ packages, files }: Manifest): Promise<void> => {
    if (packages.length > 0) {
      const name = 'installation of packages';
      await workloads
        .track({ kind: 'action', name }, apt.install(packages, { asConfigured: true }))
        .catch(failureOf(name));
    }
    const missing = await missingOf(packages);
    if (missing.length > 0)
      throw new Fault(ERROR_CODE.approvedCommandFailed, `apt did not install ${missing.join(', ')}`);
    if (files.length === 0) return;
    for (const { path } of files) written.delete(path);
    record.writeJson([...written]);
    for (const { path, digest, newMode, mode = '', owner = '', content } of files)
      await asRoot(
        `writing ${path}`,
        WRITE,
        [path, digest, newMode, mode, owner],
        MINUTE,
        Buffer.from(content, 'base64'),
      );
    const units = [...new Set(files.flatMap(({ restart }) => restart))];
    if (units.length > 0) await asRoot(`restart of ${units.join(', ')}`, RESTART, units, 5 * MINUTE);
    for (const { path } of files) written.add(path);
    record.writeJson([...written]);
  };

  return {
    api: {
      'apply.compare': ({ node, ...wanted }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'apply.compare', wanted, { signal, timeoutMs: LIMITS.compareMsMax }),
    },
    rpc: { 'apply.compare': (wanted, { principal }) => compare(wanted, authority.actsAsAdmin(principal)) },
    highRiskCommands: {
      'apply.provide': async ({ what, manifest }, { from }) => {
        const { staging } = await platform.use('files');
        // After a failover of the operation, the requesting node is not the node that uploaded the manifest.
        const senders = [from, ...platform.members.list().map(({ aid }) => aid)];
        const sender = senders.find((each) => existsSync(staging.pathOf(manifest, each))) ?? from;
        const path = staging.pathOf(manifest, sender);
        try {
          const bytes = (await stat(path)).size > 2 * LIMITS.contentBytesMax ? undefined : await readFile(path);
          if (bytes === undefined || hash('sha256', bytes) !== manifest)
            throw new Fault(ERROR_CODE.approvedCommandFailed, 'the upload is not the one that was approved');
          const wanted = manifestSchema.parse(JSON.parse(bytes.toString()));
          if (!isSummaryOf(what, wanted))
            throw new Fault(ERROR_CODE.approvedCommandFailed, 'the upload is not what the approvers were shown');
          await provide(wanted);
          return `installed ${String(wanted.packages.length)} packages and wrote ${String(wanted.files.length)} files`;
        } finally {
          staging.remove(manifest, sender);
        }
      },
    },
  };
}

function matches({ digest, mode, owner }: WantedFile, line: string): boolean {
  const [, found, rights, ...ids] = line.split(' ');
  const isOwned = (owner?.split(':') ?? []).every((part, index) => ids.slice(2 * index, 2 * index + 2).includes(part));
  return found === digest && (mode ?? rights) === rights && isOwned;
}
