/** `robonet app export`. */
import { quoteArgv } from '#core/terminal/quoting.ts';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { foresee } from '#agent/features/cluster/changes/public/asking.ts';
import { READ_IMAGES } from '#agent/features/deploy/images/public/rights.ts';
import { exportedHash, rememberFetched } from '#agent/features/deploy/volumes/public/fetched-files.ts';
import { rightToRead } from '#agent/features/deploy/volumes/public/rights.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { editDotenv } from '#agent/features/deploy/services/public/compose/edit-source.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { bytesOf, isWithin, SourceTree } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import { appName } from '#agent/features/deploy/services/public/compose/translation/app-name.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { PROJECT_FOLDER } from './docker-export.ts';
import { mountedFilesOf, writablePathsOf, writeFiles } from './export-files.ts';
import { appNameOf } from './find-app.ts';
import { escapesFolder } from '#core/node/portable-path.ts';

export async function exportApp(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const name = await appNameOf(invocation.arguments.at(-2), context);
  const folder = invocation.arguments.at(-1) || '.';
  if (name === '')
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'name an app and a folder, or run this in the folder of a Compose file',
    );
  const withData = invocation.flag('withData');
  const client = clientFor(invocation);
  const withPrivate = !invocation.flag('public');
  if (inFolder(folder, () => existsSync(folder) && readdirSync(folder).length > 0))
    throw unusable(`${folder} is not empty`);
  if (withData) foresee(invocation, [rightToRead(name), { action: READ_IMAGES }]);
  const view = await client
    .call('services.source', { name, withPrivate }, { signal, timeoutMs: 0 })
    .catch((error: unknown) => {
      if (!withPrivate || withData) throw error;
      if (!isFault(error, ERROR_CODE.operatorNotPermitted) && !isFault(error, ERROR_CODE.serviceDefinitionRefused))
        throw error;
      throw new Fault(error, error.message, {
        next: `${error.next} For an app that you deployed, --public leaves the private files out.`,
        lacking: error.lacking,
      });
    });
  if (view === null)
    throw new Fault(errors.appNotFound, `the mesh has no files of an app called ${name}`, {
      next: 'See `robonet app list`. An app that is listed there gets them with its next `robonet app up`.',
    });

  if (Object.keys(view.source.files).length === 0)
    throw new Fault(errors.appFilesNotCopied, `somebody else deployed ${name}, so all its files are private`, {
      next: "Run it with an admin's key, or without --public to ask for an approval.",
    });

  const source = withShellFile(view.source);
  const place = placeIn(withData ? join(folder, PROJECT_FOLDER) : folder, source);
  const files = Object.entries(source.files).map(([path, file]) => [place(path), file] as const);
  const names = files.filter(([, file]) => bytesOf(file) !== null).map(([path]) => path);
  const write = (): void => inFolder(folder, () => writeFiles(folder, files, mountedFilesOf(name, source).map(place)));

  const { composeFiles = [], envFiles = [], profiles = [], services = [], on = [], project = '' } = source;
  const command = [
    ...['robonet', 'app', 'up', ...(composeFiles.length > 0 ? composeFiles : ['.']).map(place)],
    ...['--name', appName(project) === name ? project : name],
    ...envFiles.flatMap((path) => ['--env-file', place(path)]),
    ...profiles.flatMap((profile) => ['--profile', profile]),
    ...services.flatMap((service) => ['--service', service]),
    ...on.flatMap((node) => ['--on', node]),
  ];
  if (withData) {
    const order = { name, source, folder, place, node: invocation.text('on') };
    const data = await (await import('./export-data.ts')).planDataExport(client, order, context);
    const all = [...names, ...data.files];
    const runWithData = async (): Promise<number> => {
      write();
      await data.write().catch((error: unknown) => {
        // The folder was empty, and half an export must not look like a whole one.
        for (const entry of readdirSync(folder)) rmSync(join(folder, entry), { recursive: true });
        throw isFault(error) || signal.aborted ? error : unusable(`cannot write ${folder}: ${fileTrouble(error)}`);
      });
      const omitted = [...view.withheld, ...data.omitted()];
      output.document('app-export', { name, files: all, withheld: view.withheld, omitted, command });
      output.line(printable(`Wrote ${name} with its data to ${folder}. To start it, run \`docker compose up\` there.`));
      if (omitted.length === 0) return EXIT.ok;
      output.complain(
        printable(`Not in the export: ${omitted.join('; ')}. \`robonet app cp\` copies a container's folders.`),
      );
      return EXIT.partlyFailed;
    };
    return runLocalChange(
      { plan: { steps: all.map((path) => `write ${path}`) }, run: runWithData },
      invocation,
      context,
    );
  }
  const partial = Object.entries(source.files).flatMap(([path, file]) =>
    typeof file === 'object' && file.isPartial === true ? path : [],
  );
  const writable = writablePathsOf(name, source);
  const outdated = writable.map(({ path }) => path);
  // On its node, a live folder has the app's present files, so its owner expects them in the export.
  const lacksFiles = partial.length > 0 || writable.some(({ isLive }) => isLive);
  const run = (): number => {
    write();
    rememberFetched(context.env, names, (bytes) => exportedHash(name, bytes));
    output.document('app-export', {
      name,
      files: names,
      withheld: view.withheld,
      outdated,
      command,
    });
    output.line(printable(`Wrote ${listOf(names)}.`), printable(`To deploy them: ${quoteArgv(command)}`));
    if (view.withheld.length > 0)
      output.complain(printable(`Left out, because they are private: ${listOf(view.withheld)}.`));
    for (const path of outdated)
      output.complain(
        printable(
          `${path} is as it was last deployed, without the app's changes; --with-data or \`robonet volume get\` gives those.`,
        ),
      );
    for (const path of partial.filter((each) => !outdated.includes(each)).map(place))
      output.complain(
        printable(`${path} has only some of its files; --with-data or \`robonet volume get\` gives all.`),
      );
    const isWhole = !lacksFiles && (view.withheld.length === 0 || !withPrivate);
    return isWhole ? EXIT.ok : EXIT.partlyFailed;
  };
  return runLocalChange({ plan: { steps: names.map((path) => `write ${path}`) }, run }, invocation, context);
}

const unusable = (text: string): Fault =>
  new Fault(errors.appFilesNotCopied, text, { next: 'Name a new or empty folder that you can write.' });

function inFolder<Result>(folder: string, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw unusable(`cannot use ${folder}: ${fileTrouble(error)}`);
  }
}

/** Returns the source with the variables from the owner's shell added as another environment file. */
function withShellFile(source: AppSource): AppSource {
  const { PWD: _folder, ...variables } = source.variables ?? {};
  if (Object.keys(variables).length === 0) return source;
  const named = source.envFiles ?? [];
  const used = named.length === 0 && '.env' in source.files ? ['.env'] : named;
  let path = '.env';
  while (path in source.files) path = `.shell${path}`;
  return { ...source, envFiles: [...used, path], files: { ...source.files, [path]: editDotenv('', variables) } };
}

/**
 * Returns a function that maps a source file's path to its path under `folder`. A source may have files above its
 * project folder, so `folder` corresponds to the closest ancestor that contains them all.
 */
function placeIn(folder: string, source: AppSource): (path: string) => string {
  const tree = new SourceTree(source);
  let root = tree.directory;
  for (const path of Object.keys(source.files)) while (!isWithin(root, tree.absolute(path))) root = posix.dirname(root);
  return (path) => {
    const names = posix.relative(root, tree.absolute(path)).split('/');
    if (names.some(escapesFolder)) throw new Fault(errors.appFilesNotCopied, `${path} cannot be created in ${folder}`);
    return join(folder, ...names);
  };
}
