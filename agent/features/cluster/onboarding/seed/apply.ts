/**
 * `robonet seed apply`: applies the card's seed, as root and before the agent starts. A valid seed is applied once; after that the machine's own files count
 * until the seed is edited.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { hasSystemd } from '#agent/service/service.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { withoutInvitation } from '#provisioner/seed/erase-invitation.ts';
import { readSeed, SEED_BYTES_MAX, seedComplaint } from '#provisioner/seed/seed.ts';
import { withAdminsNetworks } from '#provisioner/seed/wifi.ts';
import {
  describeSeedStep,
  isNeededToJoin,
  planClock,
  planReachability,
  planSeed,
  type SeedStep,
  WPA_PATH,
} from './plan.ts';
import { followed, leaveSeedReport, type SeedReport } from '#agent/platform/host/seed-report.ts';
import { endSetupOffer, offerSetup } from '#agent/platform/host/setup-offer.ts';
import { isInvitedAlready, openWish, rememberWish } from './wish.ts';

/** Time limits for the attempts at one command. A first boot from a slow card can stall systemd for minutes. */
const ATTEMPT_TIMEOUTS_MS = [60_000, 120_000, 240_000];
/**
 * The number of attempts at a step that joining does not need. It is lower because the agent starts only after the seed
 * file is applied.
 */
const OPTIONAL_ATTEMPTS = 2;

/**
 * The shell script that sets the clock forward. It does nothing in a container, whose clock is the host's, or once a
 * time server has set the clock. It touches timesyncd's clock file, so that the next boot begins no earlier.
 */
const ADVANCE_CLOCK = `if systemd-detect-virt --quiet --container || [ -e /run/systemd/timesync/synchronized ]; then exit 0; fi
date --set="@$1"
touch --no-create /var/lib/systemd/timesync/clock`;

export interface SeedPlaces {
  /** The seed on the card. */
  readonly seed: string;
  readonly stateDirectory: string;
  readonly runDirectory: string;
  /** Whether to leave the machine's name, network, SSH and time zone to its operating system. */
  readonly onlyMesh?: boolean;
}

/** The steps for a seed, and the report that the agent will read. */
export interface SeedOrder {
  readonly report: SeedReport;
  readonly steps: readonly SeedStep[];
}

/** Plans the steps without changing anything. */
export function seedOrder({ seed, stateDirectory, onlyMesh = false }: SeedPlaces): SeedOrder {
  const file = readTextFile(seed, SEED_BYTES_MAX);
  if (file.kind === 'problem') {
    const reason = file.missing
      ? 'no seed: there is no robonet.yaml on its card'
      : `the seed cannot be read: ${file.why}`;
    return { report: { state: file.missing ? 'missing' : 'bad', reason }, steps: [] };
  }
  const marker = followedPath(stateDirectory);
  if (seed !== '-' && existsSync(marker) && readFileSync(marker, 'utf8') === digestOf(seed))
    return { report: followed(), steps: [] };
  const reading = readSeed(file.text);
  if (reading.kind === 'bad')
    return {
      report: { state: 'bad', reason: seedComplaint(reading) },
      steps: onlyMesh ? [] : planReachability(reading.reachable),
    };
  const writtenAt = statSync(seed, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  // The clock comes first, because erasing the invitation changes the file's date.
  const steps = [...planClock(writtenAt, systemClock.wall()), ...planSeed(reading.seed, onlyMesh)];
  return { report: followed(reading.warnings), steps };
}

/** Runs the steps. A failed step is retried now and at the next boot; it is only a warning unless joining needs it. */
export function followSeed(
  places: SeedPlaces,
  { report, steps }: SeedOrder,
  onStep: (text: string) => void,
): SeedReport {
  const failures: string[] = [];
  const warnings: string[] = [];
  const attempt = (what: string, isNeeded: boolean, action: (timeoutMs: number) => void): boolean => {
    let failure = '';
    for (const timeoutMs of isNeeded ? ATTEMPT_TIMEOUTS_MS : ATTEMPT_TIMEOUTS_MS.slice(0, OPTIONAL_ATTEMPTS)) {
      if (failure !== '') onStep(`${failure}; trying again`);
      try {
        action(timeoutMs);
        return true;
      } catch (error) {
        failure = `${what}: ${messageOf(error)}`;
      }
    }
    (isNeeded ? failures : warnings).push(failure);
    return false;
  };
  attempt('create the state folder', true, () => {
    ensureDirectory(places.stateDirectory);
  });
  for (const step of steps) {
    onStep(describeSeedStep(step));
    const isDone = attempt(describeSeedStep(step), isNeededToJoin(step), (timeoutMs) => {
      perform(step, places, timeoutMs);
    });
    // If a full card could not store the invitation, the only copy must stay in the seed.
    if (step.kind === 'remember-wish' && !isDone) break;
  }
  if (report.state === 'followed' && failures.length + warnings.length === 0 && steps.length > 0)
    attempt('record that the seed was applied', false, () => {
      replaceFile(followedPath(places.stateDirectory), Buffer.from(digestOf(places.seed)));
    });
  let outcome = report;
  if (report.state === 'followed')
    outcome =
      failures[0] === undefined
        ? followed([...warnings, ...(report.warnings ?? [])])
        : { state: 'bad', reason: `the seed could not be applied: ${failures[0]}` };
  leaveSeedReport(places.runDirectory, outcome);
  return outcome;
}

function perform(step: SeedStep, places: SeedPlaces, timeoutMs: number): void {
  const { seed, stateDirectory } = places;
  switch (step.kind) {
    case 'write':
      ensureDirectory(dirname(step.path), step.mode === 0o600 ? 0o700 : 0o755);
      replaceFile(step.path, Buffer.from(textToWrite(step)), step.mode);
      return;
    case 'remove':
      rmSync(step.path, { force: true });
      return;
    case 'link':
      if (!existsSync(step.target)) throw new Fault(ERROR_CODE.stateDirectoryUnusable, `${step.target} does not exist`);
      mkdirSync(dirname(step.path), { recursive: true });
      rmSync(step.path, { force: true });
      symlinkSync(step.target, step.path);
      return;
    case 'run': {
      const [program, ...words] = step.words;
      if (program === 'systemctl' && !hasSystemd()) return;
      const { status, signal, stderr, error } = spawnSync(program, words, {
        encoding: 'utf8',
        timeout: timeoutMs,
        killSignal: 'SIGKILL',
      });
      if (error !== undefined)
        throw new Fault(
          ERROR_CODE.systemctlFailed,
          'code' in error && error.code === 'ETIMEDOUT'
            ? `it did not finish within ${timeoutMs / 1_000} s`
            : `it could not be run: ${error.message}`,
        );
      if (status !== 0)
        throw new Fault(
          ERROR_CODE.systemctlFailed,
          `it exited with ${String(status ?? signal)}: ${stderr.trim().split('\n')[0] ?? ''}`,
        );
      return;
    }
    case 'advance-clock':
      if (!hasSystemd()) return;
      return perform(
        { kind: 'run', words: ['sh', '-ec', ADVANCE_CLOCK, 'sh', String(Math.floor(step.to / 1_000))] },
        places,
        timeoutMs,
      );
    case 'offer-setup':
      // A seed whose invitation was erased names no mesh either.
      if (openWish(stateDirectory) === null) offerSetup(stateDirectory, step.code);
      return;
    case 'remember-wish':
      endSetupOffer(stateDirectory);
      // When a seed is applied again, its invitation is already off the card, and the stored copy is the only one.
      if (!isInvitedAlready(stateDirectory, step.wish)) rememberWish(stateDirectory, step.wish);
      return;
    case 'clear-invitation':
      clearInvitation(seed);
  }
}

function textToWrite({ path, text }: SeedStep & { kind: 'write' }): string {
  return path === WPA_PATH && existsSync(path) ? withAdminsNetworks(text, readFileSync(path, 'utf8')) : text;
}

/**
 * Erases the invitation from the seed file. It overwrites in place, because writing a new file would leave the old
 * bytes on the SD card.
 */
function clearInvitation(path: string): void {
  const bytes = withoutInvitation(readFileSync(path));
  if (bytes === null) return;
  const descriptor = openSync(path, 'r+');
  try {
    writeSync(descriptor, bytes, 0, bytes.length, 0);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function digestOf(path: string): string {
  return createHash('sha256').update(readFileSync(path, 'utf8')).digest('hex');
}

function followedPath(stateDirectory: string): string {
  return join(stateDirectory, 'seed-followed');
}
