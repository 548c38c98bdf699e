/** Reads a Compose project from this computer's files. It loads none of the code that translates a project to an app. */
import { homedir } from 'node:os';
import { resolve } from 'node:path/posix';
import { SINGLE_CONTAINER } from '#agent/lib/compose/balena-project.ts';
import { Findings } from '#agent/lib/compose/field.ts';
import { FILE_NAMES, TEMPLATE_NAME } from '#agent/lib/compose/file-names.ts';
import { loadProject, type Project, type ProjectOptions } from '#agent/lib/compose/project.ts';
import { portablePath } from '#core/node/portable-path.ts';
import { LocalFiles } from './local-files.ts';

export interface ProjectReading {
  readonly options: ProjectOptions;
  readonly local: LocalFiles;
  readonly findings: Findings;
  readonly project: Project | undefined;
}

export function readProject(given: ProjectOptions): ProjectReading {
  const options = {
    ...given,
    workingDirectory: portablePath(given.workingDirectory),
    files: given.files.map(portablePath),
    envFiles: given.envFiles?.map(portablePath) ?? [],
    environment: { PWD: given.workingDirectory, ...given.environment },
  };
  const local = new LocalFiles(portablePath(given.environment['HOME'] ?? homedir()));
  const folder = resolve(options.workingDirectory, options.files[0] ?? '.');
  const has = (name: string): boolean => local.kindOf(resolve(folder, name)) === 'file';
  if (has(TEMPLATE_NAME) && !FILE_NAMES.some(has)) local.implied.set(resolve(folder, 'compose.yaml'), SINGLE_CONTAINER);
  const findings = new Findings();
  const project = loadProject(local, options, findings);
  return { options, local, findings, project };
}
