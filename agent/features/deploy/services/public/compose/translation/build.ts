/** The `build` of a Compose service. */
import { posix } from 'node:path';
import type { BuildRequest } from '#agent/features/deploy/images/contract.ts';
import { child, entriesOf, type Field, textOf } from '#agent/lib/compose/field.ts';
import type { Draft } from './draft.ts';

export interface Build {
  readonly at: Field['at'];
  readonly service: string;
  readonly image: string;
  /** True if the Compose file names the image, so that a registry may have it. */
  readonly isNamed: boolean;
  readonly context: string;
  /** The path of the Dockerfile, unless `options` has its text. */
  readonly file: string;
  /** The variables that a balena template can use besides the build arguments. */
  readonly variables: Readonly<Record<string, string>>;
  readonly options: Omit<BuildRequest, 'needs' | 'on'>;
}

const UNSUPPORTED = ['additional_contexts', 'secrets', 'ssh', 'privileged', 'entitlements'];

/** Returns the build of a Compose service, or undefined if roboNet does not build its image. */
export function buildOf(draft: Draft, name: string, service: Field): Build | undefined {
  const build = child(service, 'build');
  if (build === undefined) return undefined;
  const text = (key: string): string => textOf(draft.take(build, key));
  const named = textOf(child(service, 'image'));
  const words = `${textOf(child(draft.project.model, 'name'))}-${name}`.toLowerCase().match(/[a-z\d]+/g) ?? [];
  const context = text('context');
  const obstacle = context.startsWith('/') ? UNSUPPORTED.find((key) => draft.take(build, key)) : 'a remote context';
  const advice = `a build with ${obstacle ?? ''} is not supported; build it yourself, run \`robonet image push IMAGE\`, and name it under \`image\``;
  if (obstacle !== undefined) draft.findings[named === '' ? 'error' : 'warn'](build.at, advice);
  const isPulled = named !== '' && /^(?:always|missing)$/.test(textOf(child(service, 'pull_policy')));
  if (obstacle !== undefined || isPulled) return void draft.take(service, 'build');
  return {
    at: build.at,
    service: name,
    image: named || `localhost/${words.join('-')}`,
    isNamed: named !== '',
    context,
    file: posix.resolve(context, text('dockerfile')),
    variables: { BALENA_APP_NAME: textOf(child(draft.project.model, 'name')), BALENA_SERVICE_NAME: name },
    options: {
      dockerfile: text('dockerfile_inline'),
      args: Object.fromEntries(entriesOf(draft.take(build, 'args')).map(([key, value]) => [key, textOf(value)])),
      target: text('target'),
      noCache: text('no_cache') === 'true',
      pull: text('pull') === 'true',
    },
  };
}
