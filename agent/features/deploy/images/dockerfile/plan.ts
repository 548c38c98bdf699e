/**
 * Evaluates a Dockerfile as BuildKit does. It starts from the target, so a stage that the target does not need is never
 * looked at. Pure.
 */
import { IMAGE_LIMITS as LIMITS } from '../public/limits.ts';
import { copiesOf, pathIn, runOf, type Scope } from './actions.ts';
import { type Instruction, optionsOf, pairOf, readDockerfile } from './instructions.ts';
import { at, BuildRefusal } from './refusal.ts';
import { type ImageSettings, pairsOf, settingsAfter } from './settings.ts';
import { type Action, type ContextFiles, type Files, type ImageFiles, SCRATCH, type Step } from './steps.ts';
import { Expander, wordsOf } from './words.ts';

export interface BuildInputs {
  readonly dockerfile: string;
  readonly args: Readonly<Record<string, string>>;
  /** The name of a stage, or '' for the last. */
  readonly target: string;
  /** In Docker's spelling, such as `amd64`. */
  readonly architecture: string;
  readonly secretIds: readonly string[];
  /** Returns the additional context that replaces the stage or image of this name, if there is one. */
  readonly contextNamed: (name: string) => ContextFiles | ImageFiles | undefined;
  /** Returns the settings of a base image. Planning ends with whatever this throws. */
  readonly settingsOf: (image: string) => ImageSettings;
}

export interface Plan {
  readonly files: ImageFiles | Step;
  readonly settings: ImageSettings;
}

interface Stage {
  /** In lower case, or '' if it has none. */
  readonly name: string;
  readonly from: Instruction;
  readonly instructions: Instruction[];
}

interface StageState {
  files: ImageFiles | Step;
  settings: ImageSettings;
  /** The values of both `ENV` and `ARG`. The later instruction wins, and a stage inherits both from its base stage. */
  readonly variables: Map<string, string>;
  /** True once this stage has had a `CMD`. Until then, `ENTRYPOINT` removes the inherited command. */
  hasCommand: boolean;
}

const DEFAULT_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** How other programs spell the architectures. */
const ALIASES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64', armhf: 'arm' };

export const planBuild = (inputs: BuildInputs): Plan => new Planner(inputs).plan();

function platformArguments(architecture: string): readonly (readonly [string, string])[] {
  const variant = architecture === 'arm' ? 'v7' : '';
  const PLATFORM = ['linux', architecture, variant].filter(Boolean).join('/');
  const values = Object.entries({ PLATFORM, OS: 'linux', ARCH: architecture, VARIANT: variant });
  return ['BUILD', 'TARGET'].flatMap((side) => values.map(([name, value]) => [side + name, value] as const));
}

class Planner {
  readonly #inputs: BuildInputs;
  readonly #args: ReadonlyMap<string, string>;
  readonly #escape: string;
  readonly #expander: Expander;
  /** The arguments before the first `FROM` that have a value. */
  readonly #globals: Map<string, string>;
  readonly #stages: Stage[] = [];
  /** The state at the end of each stage. It is undefined while the stage is being evaluated. */
  readonly #results = new Map<Stage, StageState | undefined>();
  #instructionsLeft: number = LIMITS.instructionsMax;

  constructor(inputs: BuildInputs) {
    const { escape, instructions } = readDockerfile(inputs.dockerfile);
    this.#inputs = inputs;
    this.#args = new Map(Object.entries(inputs.args));
    this.#escape = escape;
    this.#expander = new Expander(escape);
    const builtIn = platformArguments(inputs.architecture);
    this.#globals = new Map(builtIn.map(([name, value]) => [name, this.#args.get(name) ?? value]));
    for (const instruction of instructions) at(instruction, () => this.#add(instruction));
  }

  plan(): Plan {
    const { target } = this.#inputs;
    if (this.#stages.length === 0) throw new BuildRefusal('the Dockerfile has no FROM');
    const stage = target === '' ? this.#stages.at(-1) : this.#stageNamed(target, this.#stages);
    if (stage === undefined) throw new BuildRefusal(`the Dockerfile has no stage ${target}; correct \`build.target\``);
    const { files, settings } = this.#evaluate(stage);
    return { files, settings };
  }

  #add(instruction: Instruction): void {
    const stage = this.#stages.at(-1);
    if (instruction.keyword === 'FROM') {
      const [, as = 'as', name = '', ...others] = instruction.rest.toLowerCase().split(/\s+/);
      const isValid = as === 'as' && others.length === 0 && /^(?:[a-z][\w.-]*)?$/.test(name);
      if (!isValid) throw new BuildRefusal('write FROM IMAGE, or FROM IMAGE AS NAME');
      this.#stages.push({ name, from: instruction, instructions: [] });
    } else if (stage !== undefined) stage.instructions.push(instruction);
    else if (instruction.keyword === 'ARG') {
      for (const word of wordsOf(instruction.rest, this.#escape)) {
        const [name, typed] = pairOf(word, undefined);
        const value = this.#args.get(name) ?? (typed && this.#expander.word(typed, this.#globals));
        if (value !== undefined) this.#globals.set(name, value);
      }
    } else throw new BuildRefusal('only ARG may come before the first FROM');
  }

  #stageNamed(name: string, among: readonly Stage[]): Stage | undefined {
    return among.findLast((stage) => stage.name === name.toLowerCase());
  }

  #evaluate(stage: Stage): StageState {
    const known = this.#results.get(stage);
    if (known !== undefined) return known;
    if (this.#results.has(stage)) throw new BuildRefusal(`the stage at ${stage.from.place} depends on itself`);
    this.#results.set(stage, undefined);
    const replacement = stage.name === '' ? undefined : this.#inputs.contextNamed(stage.name);
    const state = at(stage.from, () => (replacement ? this.#startFrom(replacement, stage) : this.#start(stage)));
    if (replacement === undefined) {
      const { OnBuild: triggers, ...settings } = state.settings;
      const origin = `an ONBUILD instruction that ${stage.from.place} inherits`;
      const inherited = (triggers ?? []).flatMap((trigger) => readDockerfile(trigger, origin).instructions);
      state.settings = settings;
      for (const each of [...inherited, ...stage.instructions]) at(each, () => this.#apply(each, state));
    }
    this.#results.set(stage, state);
    return state;
  }

  #start(stage: Stage): StageState {
    const { architecture, contextNamed } = this.#inputs;
    this.#count();
    const expand = (word: string): string => this.#expander.word(word, this.#globals);
    const name = expand(stage.from.rest.split(/\s/, 1).join(''));
    if (name === '') throw new BuildRefusal('the name of the base image is empty; set its argument under `build.args`');
    const platform = expand(optionsOf(stage.from, ['platform']).get('platform')?.at(-1) ?? '').toLowerCase();
    const [wanted = ''] = platform.replace(/^linux(?:\/|$)/, '').split('/');
    if (wanted !== '' && (ALIASES[wanted] ?? wanted) !== architecture)
      throw new BuildRefusal(
        `a node of the architecture ${architecture} cannot build for ${platform}; remove --platform`,
      );
    const base = this.#stageNamed(name, this.#stages.slice(0, this.#stages.indexOf(stage)));
    if (base === undefined) return this.#startFrom(contextNamed(name) ?? { kind: 'image', name }, stage);
    const { files, settings, variables } = this.#evaluate(base);
    return { files, settings, variables: new Map(variables), hasCommand: false };
  }

  #startFrom(source: ContextFiles | ImageFiles, { from }: Stage): StageState {
    const isImage = source.kind === 'image' && source.name !== SCRATCH.name;
    const settings = isImage ? this.#inputs.settingsOf(source.name) : {};
    const inherited = settings.Env ?? [];
    const Env = inherited.some((pair) => pair.startsWith('PATH=')) ? inherited : [...inherited, DEFAULT_PATH];
    const state = {
      files: source.kind === 'image' ? source : SCRATCH,
      settings: { ...settings, Env },
      variables: new Map(Env.map((pair) => pairOf(pair, ''))),
      hasCommand: false,
    };
    if (source.kind === 'context') {
      const whole = { sources: ['/'], target: '/', owner: '', mode: undefined, excludes: [] };
      addStep(state, from, { kind: 'copy', from: source, ...whole, unpacks: false, keepsParents: false });
    }
    return state;
  }

  #filesOf(name: string): Files {
    if (name.includes('$'))
      throw new BuildRefusal(`from=${name} cannot have variables; add a stage \`FROM ${name} AS NAME\`, and name that`);
    const isIndex = /^\d+$/.test(name);
    const stage = isIndex ? this.#stages[Number(name)] : this.#stageNamed(name, this.#stages);
    if (stage !== undefined) return this.#evaluate(stage).files;
    if (isIndex) throw new BuildRefusal(`there is no stage ${name}`);
    const files = this.#inputs.contextNamed(name) ?? { kind: 'image', name };
    // This makes the caller fetch the image.
    if (files.kind === 'image' && files.name !== SCRATCH.name) this.#inputs.settingsOf(files.name);
    return files;
  }

  #count(): void {
    this.#instructionsLeft -= 1;
    if (this.#instructionsLeft < 0) throw new BuildRefusal(`a build may have ${LIMITS.instructionsMax} instructions`);
  }

  #apply(instruction: Instruction, state: StageState): void {
    this.#count();
    const { keyword } = instruction;
    const { settings, variables } = state;
    const scope: Scope = {
      settings,
      variables,
      escape: this.#escape,
      expand: (word) => this.#expander.word(word, variables),
      expandDocument: (text) => this.#expander.document(text, variables),
      filesOf: (name) => this.#filesOf(name),
      hasSecret: (id) => this.#inputs.secretIds.includes(id),
    };
    if (keyword === 'RUN') addStep(state, instruction, runOf(instruction, scope));
    else if (keyword === 'COPY' || keyword === 'ADD')
      for (const action of copiesOf(instruction, scope)) {
        this.#count();
        addStep(state, instruction, action);
      }
    else if (keyword === 'ARG') this.#declare(instruction, scope, variables);
    else if (keyword === 'ENV') setEnvironment(state, pairsOf(instruction, scope));
    else if (keyword === 'WORKDIR') {
      const typed = scope.expand(instruction.rest);
      const path = pathIn(settings, typed);
      const folder = { target: `${path}/`, owner: settings.User ?? '', mode: undefined, documents: [] };
      if (path !== '/') addStep(state, instruction, { kind: 'write', ...folder });
      state.settings = { ...settings, WorkingDir: typed.startsWith('/') ? typed : path };
    } else {
      const dropsCommand = keyword === 'ENTRYPOINT' && !state.hasCommand;
      state.settings = {
        ...settings,
        ...settingsAfter(instruction, settings, scope),
        ...(dropsCommand && { Cmd: null }),
      };
      state.hasCommand ||= keyword === 'CMD';
    }
  }

  #declare({ rest }: Instruction, { expand }: Scope, variables: Map<string, string>): void {
    const declared = wordsOf(rest, this.#escape).map((word) => {
      const [typedName, typed] = pairOf(word, undefined);
      const name = expand(typedName);
      const fallback = typed === undefined ? this.#globals.get(name) : expand(typed);
      return [name, this.#args.get(name) ?? fallback] as const;
    });
    for (const [name, value] of declared) if (value !== undefined) variables.set(name, value);
  }
}

function addStep(state: StageState, { text, place }: Instruction, action: Action): void {
  state.files = { kind: 'step', parent: state.files, action, text, place };
}

function setEnvironment(state: StageState, pairs: readonly (readonly [string, string])[]): void {
  const environment = new Map([...(state.settings.Env ?? []).map((pair) => pairOf(pair, '')), ...pairs]);
  state.settings = { ...state.settings, Env: Array.from(environment, ([name, value]) => `${name}=${value}`) };
  for (const [name, value] of pairs) state.variables.set(name, value);
}
