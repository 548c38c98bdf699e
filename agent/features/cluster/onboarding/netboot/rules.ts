/** Decides how the provisioning node responds to a PC that starts from the network. Pure. */
import * as z from 'zod';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { INSTALL_CONFIRMED_MS, INSTALL_FAILURES_MAX, MEMBER_RESTART_MS, SILENT_BOOTS_MAX } from '../public/limits.ts';
import {
  cleanText,
  diskOfEmptyPc,
  fitDisks,
  parseDisks,
  type PcDisk,
  pcDisk,
  unfinishedDisk,
} from '../public/pc-disks.ts';
import type { PcConfirmation, PcView } from '../public/pcs.ts';

const phase = z.enum(['started', 'waiting', 'written', 'finished', 'failed']);

export const pcRecord = z.object({
  mac: z.string(),
  model: z.string().default(''),
  disks: z.array(pcDisk).default([]),
  /**
   * The PC's stage of installation. `written` means that it was told to install, has done so, and is not admitted yet.
   */
  step: z.enum(['left', 'waiting', 'installing', 'written']).default('left'),
  /** The wall-clock time of the PC's last network boot or report. */
  seenAt: z.number(),
  /** The number of the PC's network boots since its last report. */
  silentBoots: z.int().default(0),
  failures: z.int().default(0),
  error: z.string().default(''),
  /** The time (`at`) of the owner's confirmation since which the boots and failures are counted. */
  confirmedAt: z.number().default(0),
});
export type Pc = z.output<typeof pcRecord>;

export interface Report extends Pick<Pc, 'model' | 'disks' | 'error'> {
  readonly phase: z.output<typeof phase>;
}

export interface Situation {
  readonly now: number;
  readonly installsEmpty: boolean;
  readonly confirmation: PcConfirmation | undefined;
  readonly isMember: boolean;
}

/** Parses a PC's report of its phase, model and disks. Throws if the report is malformed. */
export function parseReport(text: string): Report {
  const [first = '', ...lines] = text.split('\n');
  const [word, model, error] = first.split('\t');
  return { phase: phase.parse(word), model: cleanText(model), error: cleanText(error), disks: parseDisks(lines) };
}

/**
 * Returns the disk that may be written: the confirmed disk, or the best disk of an empty PC if such PCs are installed
 * unasked. Returns undefined if there is none.
 */
export function targetOf({ disks, failures }: Pc, { now, installsEmpty, confirmation }: Situation): PcDisk | undefined {
  if (failures >= INSTALL_FAILURES_MAX) return undefined;
  if (confirmation !== undefined && Math.abs(now - confirmation.at) < INSTALL_CONFIRMED_MS) {
    const { digest, serial, bytes } = confirmation.disk;
    const wasInterrupted = (disk: PcDisk): boolean =>
      disk.state === 'unfinished' && disk.serial === serial && disk.bytes === bytes;
    const matches = fitDisks(disks).filter((disk) => disk.digest === digest || wasInterrupted(disk));
    if (matches.length === 1) return matches[0];
  }
  return installsEmpty ? diskOfEmptyPc(disks) : undefined;
}

/** Returns a PC's record after a report. The new `step` also determines the reply to the PC. */
export function afterReport(before: Pc, { model, disks, error, ...report }: Report, situation: Situation): Pc {
  const pc = { ...before, model, disks, seenAt: situation.now, silentBoots: 0 };
  const wasOrdered = before.step === 'installing' || before.step === 'written';
  if (report.phase === 'failed') return wasOrdered ? { ...pc, step: 'left', failures: pc.failures + 1, error } : before;
  if (report.phase === 'written' || report.phase === 'finished')
    return wasOrdered ? { ...pc, step: 'written', failures: 0 } : before;
  if (targetOf(pc, situation) !== undefined) return { ...pc, step: 'installing' };
  if (report.phase === 'waiting' || diskOfEmptyPc(disks) !== undefined) return { ...pc, step: 'waiting' };
  return { ...pc, step: before.step === 'written' ? 'written' : 'left' };
}

/** Whether the PC's network boot gets a response. Without a response, its firmware goes on to the PC's own system. */
export function getsAnswer(pc: Pc, situation: Situation): boolean {
  if (pc.silentBoots > 0) return pc.silentBoots < SILENT_BOOTS_MAX;
  const mayHaveNewDisk = situation.isMember && situation.now - pc.seenAt > MEMBER_RESTART_MS;
  const disk = targetOf(pc, situation) ?? diskOfEmptyPc(pc.disks) ?? unfinishedDisk(pc.disks);
  return mayHaveNewDisk || disk !== undefined;
}

export function stateOf(pc: Pc, situation: Situation): Pick<PcView, 'state' | 'error'> {
  const silenceMs = situation.now - pc.seenAt;
  const plain = (state: PcView['state']): Pick<PcView, 'state' | 'error'> => ({ state, error: '' });
  if (pc.step === 'installing' || pc.step === 'written') {
    if (silenceMs < HOUR) return plain(pc.step === 'written' ? 'installed' : 'installing');
    const error =
      pc.step === 'written' ? 'it has not joined; check that it starts from that disk' : 'it has stopped answering';
    return { state: 'failed', error };
  }
  if (pc.failures >= INSTALL_FAILURES_MAX) return { state: 'failed', error: pc.error };
  if (pc.silentBoots > 0) return plain(silenceMs < 5 * MINUTE ? 'starting' : 'silent');
  const isPresent = pc.step === 'waiting' && silenceMs < MINUTE;
  if (targetOf(pc, situation) !== undefined) return plain(isPresent ? 'installing' : 'confirmed');
  return plain(isPresent ? 'waiting' : 'left');
}
