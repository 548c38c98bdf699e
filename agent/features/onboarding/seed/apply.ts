/**
 * `robonet seed apply`: reads the seed on the card and carries it out, as root and before the agent starts. A sound seed is
 * followed once; after that the machine's own files count, until somebody edits the seed again.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasSystemd } from '#agent/service/service.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { readSeed, SEED_BYTES_MAX, seedComplaint, withoutInvitation } from '#provisioner/seed/seed.ts';
import { describeSeedStep, planReachability, planSeed, type SeedStep } from './plan.ts';
import { leaveSeedReport, type SeedReport } from './report.ts';
import { rememberWish } from './wish.ts';

export interface SeedPlaces {
  /** The seed on the card. */
  readonly seed: string;
  readonly stateDirectory: string;
  readonly runDirectory: string;
  /** Leave the machine's name, network, SSH and time zone to the system it runs. */
  readonly onlyMesh?: boolean;
}

/** What is to be done for the seed at hand, and what the agent will be told. */
export interface SeedOrder {
  readonly report: SeedReport;
  readonly steps: readonly SeedStep[];
}

/** Look at the seed; changes nothing. */
export function seedOrder({ seed, stateDirectory, onlyMesh = false }: SeedPlaces): SeedOrder {
  const file = readTextFile(seed, SEED_BYTES_MAX);
  if (file.kind === 'problem') {
    const reason = file.missing ? 'no seed: there is no robonet.yaml on its card' : `the seed cannot be read: ${file.why}`;
    return { report: { state: file.missing ? 'missing' : 'bad', reason }, steps: [] };
  }
  const reading = readSeed(file.text);
  if (reading.kind === 'bad') return { report: { state: 'bad', reason: seedComplaint(reading) }, steps: onlyMesh ? [] : planReachability(reading.reachable) };
  const followed = followedPath(stateDirectory);
  const isOld = existsSync(followed) && readFileSync(followed, 'utf8') === digestOf(file.text);
  return { report: { state: 'followed' }, steps: isOld ? [] : planSeed(reading.seed, onlyMesh) };
}

/** Carry it out. One step that fails does not keep the board from the others: it is told, and tried again at the next start. */
export function followSeed(places: SeedPlaces, { report, steps }: SeedOrder, onStep: (text: string) => void): SeedReport {
  const failures: string[] = [];
  const attempt = (what: string, action: () => void): boolean => {
    try {
      action();
      return true;
    } catch (error) {
      failures.push(`${what}: ${messageOf(error)}`);
      return false;
    }
  };
  attempt('make a folder for its state', () => {
    ensureDirectory(places.stateDirectory);
  });
  for (const step of steps) {
    onStep(describeSeedStep(step));
    const isDone = attempt(describeSeedStep(step), () => {
      perform(step, places);
    });
    // A full card cannot keep the invitation: then the only copy stays where it is.
    if (step.kind === 'remember-wish' && !isDone) break;
  }
  if (report.state === 'followed' && failures.length === 0 && steps.length > 0)
    attempt('remember that it was followed', () => {
      replaceFile(followedPath(places.stateDirectory), Buffer.from(digestOf(readFileSync(places.seed, 'utf8'))));
    });
  const outcome: SeedReport =
    report.state === 'followed' && failures[0] !== undefined ? { state: 'bad', reason: `the seed could not be followed: ${failures[0]}` } : report;
  leaveSeedReport(places.runDirectory, outcome);
  return outcome;
}

function perform(step: SeedStep, { seed, stateDirectory }: SeedPlaces): void {
  switch (step.kind) {
    case 'write':
      ensureDirectory(dirname(step.path), step.mode === 0o600 ? 0o700 : 0o755);
      replaceFile(step.path, Buffer.from(step.text), step.mode);
      return;
    case 'remove':
      rmSync(step.path, { force: true });
      return;
    case 'link':
      if (!existsSync(step.target)) throw new Fault('RN-AGENT-007', `${step.target} does not exist`);
      mkdirSync(dirname(step.path), { recursive: true });
      rmSync(step.path, { force: true });
      symlinkSync(step.target, step.path);
      return;
    case 'run': {
      const [program, ...words] = step.words;
      if (program === 'systemctl' && !hasSystemd()) return;
      const { status, stderr } = spawnSync(program, words, { encoding: 'utf8', timeout: 60_000 });
      if (status !== 0) throw new Fault('RN-AGENT-011', `it ended with ${String(status)}: ${(stderr ?? '').trim().split('\n')[0] ?? ''}`);
      return;
    }
    case 'remember-wish':
      rememberWish(stateDirectory, step.wish);
      return;
    case 'clear-invitation':
      clearInvitation(seed);
  }
}

/** Over the old bytes, not into a new file: those would stay on the card. */
function clearInvitation(path: string): void {
  const text = withoutInvitation(readFileSync(path, 'utf8'));
  if (text === null) return;
  const descriptor = openSync(path, 'r+');
  try {
    writeSync(descriptor, text, 0);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function followedPath(stateDirectory: string): string {
  return join(stateDirectory, 'seed-followed');
}
