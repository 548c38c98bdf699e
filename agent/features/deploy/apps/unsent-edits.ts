/** Under Docker, a restart applies the edits of mounted files. From another computer, only `app up` sends them. */
import type { AgentClient } from '#agent/api/client.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { composeRequest } from '#agent/features/deploy/services/public/compose/load.ts';
import { requestOf } from '#agent/features/deploy/services/public/deploy.ts';
import { planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { DeploymentPlan, FieldDiff } from '#agent/features/deploy/services/public/deployment.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { isOfProjectPath } from '#agent/features/deploy/services/public/volume-names.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { isFault } from '#core/errors/fault.ts';
import { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { appNameOf } from './find-app.ts';

/** Warns if the current folder is the app's project, and has edits of mounted files that the app lacks. */
export async function warnOfUnsentEdits(client: AgentClient, app: ServiceView, context: VerbContext): Promise<void> {
  const { name, spec } = app;
  const mounts = Object.values(spec.containers ?? {}).flatMap((container) => container.mounts ?? []);
  const mayMountProject = mounts.some(
    (mount) =>
      mount.type !== 'volume' || (mount.files ?? mount.ownerFiles) !== undefined || isOfProjectPath(mount.source),
  );
  if (!mayMountProject || (await appNameOf(undefined, context)) !== name) return;
  const warn = (text: string): void => context.output.complain(...text.split('\n').map(printable));
  // The file's own warnings belong to `app up`.
  const nowhere = { write: () => true };
  const output = new Output(nowhere, nowhere, { json: false, quiet: true, verbose: false, colour: false }, {});
  try {
    const options = { workingDirectory: process.cwd(), files: [], environment: context.env };
    const request = await composeRequest(client, options, { ...context, output }, { build: false });
    const plan = await planDeployment(client, requestOf(request), context.signal);
    const edits = editsIn(plan, (await currentAdmin(client, { ...context, output })) !== null);
    if (edits.length > 0) warn(`${name} lacks your edits of ${listOf(edits)}. Send them with \`robonet app up\`.`);
  } catch (error) {
    if (!isFault(error)) throw error;
    warn(`${name} may lack edits from this folder, which only \`robonet app up\` sends: ${error.message}`);
  }
}

/**
 * Names the edited files, and the changed mounts whose files the plan does not compare. It compares those of a volume
 * for every admin. Such a mount also changes for a file that the app already has.
 */
function editsIn({ effects, fields, spec }: DeploymentPlan, isAdmin: boolean): readonly string[] {
  const files = effects
    .filter(({ kind, level }) => kind === 'file-conflict' || (kind.startsWith('file-') && level === 'change'))
    .map(({ subject }) => subject);
  const areVolumesCompared = isAdmin || files.length > 0;
  const isVolume = ({ container = '', key }: FieldDiff): boolean =>
    spec.containers?.[container]?.mounts?.find(({ target }) => target === key)?.type === 'volume';
  const mounts = fields
    .filter(({ field, before, after }) => field === 'mounts' && before !== null && after !== null)
    .filter((field) => !(areVolumesCompared && isVolume(field)))
    .map(({ key = '' }) => `what is mounted at ${key}`);
  return [...new Set([...files, ...mounts])];
}
