/** Runs each replica as a transient systemd unit, which does not depend on the agent. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { grantWords, PATH } from '#agent/platform/sandbox/sandbox.ts';
import { unitOptions, writePasswd } from '#agent/platform/sandbox/systemd-unit.ts';
import { literalWords } from '#core/node/systemd-words.ts';
import { MINUTE } from '#core/time/time.ts';
import { UNIT_DESCRIPTION } from './journal-lines.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { CursorLine, Supervisor } from './supervisor.ts';

const CLD_EXITED = '1';
const UNIT_NOT_LOADED = 5;
const PROPERTIES = [
  'Restart=always',
  `RestartSec=${String(LIMITS.restartMs)}ms`,
  'StartLimitIntervalSec=0',
  `TimeoutStopSec=${String(LIMITS.stopGraceMs)}ms`,
  `TasksMax=${String(LIMITS.processesMax)}`,
  'StateDirectoryMode=0700',
];

/** journalctl gives a message with control characters as bytes, and one above 4 KB as null. */
const journalEntry = z.object({
  __CURSOR: z.string(),
  __REALTIME_TIMESTAMP: z.string(),
  MESSAGE: z.union([z.string(), z.array(z.int())]).catch('(line too long)'),
});

const unitOf = (name: string): string => `robonet-service-${name}.service`;

export function systemdSupervisor(runDirectory: string, hasMemoryController: boolean): Supervisor {
  const filesOf = (name: string): Record<'passwdFile' | 'secretsFile', string> => ({
    passwdFile: join(runDirectory, `${unitOf(name)}.passwd`),
    secretsFile: join(runDirectory, `${unitOf(name)}.env`),
  });
  return {
    start: async ({ name, version, spec: { command, env, grant, memoryBytes = null } }, secrets) => {
      const home = `/var/lib/robonet-services/${name}`;
      const files = filesOf(name);
      writePasswd(files.passwdFile, home);
      const properties = [...PROPERTIES, `StateDirectory=robonet-services/${name}`, `SyslogIdentifier=${name}`];
      const options = unitOptions({ ...files, environment: env, grant, memoryBytes, secrets, home, hasMemoryController, properties });
      const words = literalWords([...grantWords(grant), '/bin/sh', '-c', 'exec "$@"', 'sh', ...command]);
      await run('systemd-run', ['--quiet', '--collect', `--unit=${unitOf(name)}`, `--description=${UNIT_DESCRIPTION}${version}`, ...options, '--', ...words]);
    },
    inspect: async (name) => {
      const shown = await run('systemctl', ['show', '--property=LoadState,Description,MainPID,NRestarts,ExecMainCode,ExecMainStatus', unitOf(name)]);
      const field = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(shown)?.[1] ?? '';
      if (field('LoadState') !== 'loaded') return undefined;
      const exit = `${field('ExecMainCode') === CLD_EXITED ? 'exited with code' : 'was killed by signal'} ${field('ExecMainStatus')}`;
      return { version: field('Description').slice(UNIT_DESCRIPTION.length), pid: Number(field('MainPID')), restarts: Number(field('NRestarts')), exit };
    },
    stop: async (name) => {
      await run('systemctl', ['stop', unitOf(name)], UNIT_NOT_LOADED);
      for (const file of Object.values(filesOf(name))) rmSync(file, { force: true });
    },
    logs: async (name, lines, after) => {
      const range = [`--lines=${String(lines)}`, ...(after === undefined ? [] : [`--cursor=${after}`])];
      const text = await run('journalctl', ['--quiet', '--output=json', '--output-fields=MESSAGE', `--unit=${unitOf(name)}`, ...range]);
      return text
        .split('\n')
        .filter(Boolean)
        .map(parseEntry)
        .filter(({ cursor }) => cursor !== after);
    },
  };
}

function parseEntry(json: string): CursorLine {
  const { __CURSOR: cursor, __REALTIME_TIMESTAMP: micros, MESSAGE: message } = journalEntry.parse(JSON.parse(json));
  return { cursor, at: Math.floor(Number(micros) / 1_000), text: typeof message === 'string' ? message : Buffer.from(message).toString() };
}

function run(program: string, words: readonly string[], acceptedCode = 0): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, words, { env: { PATH, LANG: 'C.UTF-8' }, timeout: MINUTE, maxBuffer: 32 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (error === null || error.code === acceptedCode) resolve(stdout);
      else reject(new Error(`${program} failed: ${stderr.trim() || String(error.code ?? error.signal)}`));
    });
  });
}
