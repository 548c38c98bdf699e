/** Reads the locks that `systemd-inhibit` takes (org.freedesktop.login1(5), `ListInhibitors`). */
import { existsSync, readdirSync } from 'node:fs';
import * as z from 'zod';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { Hold } from './hold.ts';

/**
 * The folder in which logind keeps a file for each lock. If it is empty, there is no need to start `busctl`, or logind
 * itself.
 */
const STATE_FOLDER = '/run/systemd/inhibit';
const LOGIND = ['org.freedesktop.login1', '/org/freedesktop/login1', 'org.freedesktop.login1.Manager'];
const TIMEOUT_MS = 10 * SECOND;
const TEXT_LENGTH_MAX = 80;

/** One entry of `ListInhibitors`: what, who, why, mode, user ID and process ID. */
const inhibitor = z.tuple([z.string(), z.string(), z.string(), z.string(), z.number(), z.number()]);
const response = z.object({ data: z.tuple([z.array(inhibitor)]) });

export async function readInhibitors(): Promise<readonly Hold[]> {
  if (!existsSync(STATE_FOLDER) || readdirSync(STATE_FOLDER).length === 0) return [];
  const command = ['busctl', '--json=short', 'call', ...LOGIND, 'ListInhibitors'];
  const { code, stdout, stderr } = await outputOf(command, TIMEOUT_MS);
  if (code !== 0) throw new Error(stderr.trim() || 'systemd-logind does not respond');
  return parseInhibitors(stdout);
}

/**
 * Parses the response of `ListInhibitors` into holds. Only locks that block a shutdown count: a lock in the mode
 * `delay` asks for a moment's notice, and a lock on sleep alone permits a shutdown.
 */
export function parseInhibitors(json: string): readonly Hold[] {
  const [inhibitors] = response.parse(JSON.parse(json)).data;
  return inhibitors
    .filter(([what, , , mode]) => what.split(':').includes('shutdown') && mode.startsWith('block'))
    .map(([, who, why, , , pid]) => {
      const shorten = (text: string): string => printable(text.slice(0, TEXT_LENGTH_MAX));
      const hasReason = why !== '' && why !== 'Unknown reason';
      const reason = hasReason ? `: ${shorten(why)}` : '';
      // By default `who` is the whole command line, whose arguments may hold a secret. Every viewer reads `holder`.
      const [program = ''] = who.trim().split(/\s/);
      return {
        id: `inhibitor ${String(pid)} ${who}`,
        app: null,
        holder: `${shorten(program)} (process ${String(pid)}${reason})`,
      };
    });
}
