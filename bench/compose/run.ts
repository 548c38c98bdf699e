/** Reads every Compose file under the folders of `--files`, and compares the models with those of `docker-compose config`. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { documentOf } from '#agent/lib/compose/project.ts';
import { readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';

const PEER = 'docker-compose=5.5';
const environment = { HOME: '/home/user' };

export function run({ files: folders, say }: SuiteOptions): SuiteResult {
  if (folders.length === 0)
    throw new Error('name folders with Compose files: npm run bench -- compose --files FOLDER,FOLDER');
  const rows = folders.map((folder) => {
    const row = { folder, files: 0, valid: 0, accepted: 0, withoutWarnings: 0, different: 0 };
    for (const file of globSync('**/*compose*.y{a,}ml', { cwd: folder }).map((path) => resolve(folder, path))) {
      row.files++;
      const expected = peerModel(file);
      if (expected === null) continue;
      row.valid++;
      const { project, app, findings } = readApp({ workingDirectory: dirname(file), files: [file], environment });
      const differences = project === undefined ? [] : differencesOf(documentOf(project), expected, '');
      if (app === undefined) say(`refused: ${formatProblems(file, findings.errors.slice(0, 1))}`);
      if (differences.length > 0) say(`different: ${file}\n  ${differences.join('\n  ')}`);
      row.accepted += Number(app !== undefined);
      row.withoutWarnings += Number(app !== undefined && findings.warnings.length === 0);
      row.different += Number(differences.length > 0);
    }
    return row;
  });
  const lines = rows.map(({ folder, files, valid, accepted, withoutWarnings, different }) => {
    const share = `${String(accepted)} (${((100 * accepted) / valid).toFixed(1)} %)`;
    return `| ${[folder, files, valid, share, withoutWarnings, different].join(' | ')} |`;
  });
  return {
    figures: rows,
    table: [
      '| Folder | Files | Valid for docker-compose | Accepted | Without warnings | Different models |',
      '|---|---|---|---|---|---|',
      ...lines,
      '',
    ].join('\n'),
  };
}

/**
 * Returns the output of `docker-compose config` for a file, or null if it refuses the file. The result is cached by the
 * Compose file's path and content, and ignores changes to the files that it names.
 */
function peerModel(file: string): unknown {
  const cached = join(
    cacheFolder(),
    'compose-models',
    createHash('sha256').update(PEER).update(file).update(readFileSync(file)).digest('hex'),
  );
  if (!existsSync(cached)) {
    const { status, stdout } = spawnSync(
      condaProgram(PEER, 'docker-compose'),
      ['-f', file, 'config', '--format', 'json'],
      {
        cwd: dirname(file),
        env: { ...environment, PWD: dirname(file) },
        maxBuffer: 2 ** 26,
      },
    );
    mkdirSync(dirname(cached), { recursive: true });
    writeFileSync(cached, status === 0 ? stdout : 'null');
  }
  return JSON.parse(readFileSync(cached, 'utf8'));
}

function differencesOf(own: unknown, peer: unknown, path: string): string[] {
  if (isDeepStrictEqual(own, peer)) return [];
  if (
    typeof own !== 'object' ||
    typeof peer !== 'object' ||
    own === null ||
    peer === null ||
    Array.isArray(own) !== Array.isArray(peer)
  )
    return [`${path}: ${JSON.stringify(own)}, expected ${JSON.stringify(peer)}`];
  return Object.keys({ ...own, ...peer }).flatMap((key) =>
    differencesOf(Reflect.get(own, key), Reflect.get(peer, key), `${path}/${key}`),
  );
}
