/** The Compose project in the current folder. */
import { readProject } from '#agent/features/deploy/services/public/compose/read-project.ts';
import { appName } from '#agent/features/deploy/services/public/compose/translation/app-name.ts';
import { child, textOf } from '#agent/lib/compose/field.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export interface LocalProject {
  /** Empty if the folder has no valid project. */
  readonly name: string;
  readonly services: readonly string[];
}

export function readLocalProject({ env }: VerbContext): LocalProject {
  const { project } = readProject({ workingDirectory: process.cwd(), files: [], environment: env });
  return { name: appName(textOf(child(project?.model, 'name'))), services: project?.declaredServices ?? [] };
}
