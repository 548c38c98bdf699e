/** balena's Dockerfile templates: which one applies to an architecture, and its `%%VARIABLES%%`. Pure. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

type Texts = Readonly<Record<string, string>>;

/**
 * balena's architecture and device type for each node architecture. The device types are the generic ones, because one
 * image serves all nodes of an architecture.
 */
const TARGETS: Readonly<Record<string, { readonly arch: string; readonly machine: string }>> = {
  arm64: { arch: 'aarch64', machine: 'generic-aarch64' },
  x64: { arch: 'amd64', machine: 'generic-amd64' },
  arm: { arch: 'armv7hf', machine: 'generic-armv7ahf' },
};

function targetOf(architecture: string, args: Texts): { readonly arch: string; readonly machine: string } {
  const { arch = architecture, machine = architecture } = TARGETS[architecture] ?? {};
  return { arch, machine: args['BALENA_MACHINE_NAME'] ?? machine };
}

/** Returns the suffixes that may follow `Dockerfile.` in the file name of a template. */
export function templateSuffixes(args: Texts): readonly string[] {
  return [...new Set(['template', ...Object.keys(TARGETS).flatMap((each) => Object.values(targetOf(each, args)))])];
}

/**
 * Chooses the template for an architecture, and returns it with its `%%VARIABLES%%` filled in. `templates` is keyed by
 * file suffix. A build argument sets the variable of the same name.
 */
export function resolveTemplate(templates: Texts, architecture: string, args: Texts): string {
  const { arch, machine } = targetOf(architecture, args);
  const suffix = [machine, arch, 'template'].find((each) => Object.hasOwn(templates, each));
  if (suffix === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `there is neither a Dockerfile.${arch} nor a Dockerfile.template`, {
      next: `Add one, or leave the ${architecture} nodes out with \`on\` or \`needs\`.`,
    });
  const variables: Texts = { ...args, BALENA_ARCH: arch, BALENA_MACHINE_NAME: machine };
  return (templates[suffix] ?? '').replaceAll(/^[ \t]*#.*|%%([A-Z][A-Z_]+)%%/gm, (comment, name?: string) => {
    if (name === undefined) return comment;
    const value = variables[name] ?? variables[name.replace(/^RESIN_/, 'BALENA_')];
    if (value !== undefined) return value;
    throw new Fault(ERROR_CODE.invalidCommandLine, `Dockerfile.${suffix} uses %%${name}%%, which has no value`, {
      next: `Set ${name} under \`build.args\`.`,
    });
  });
}
