/** How examples are written. Each feature has a file in `examples/`, with one entry for each of its methods. */

/** `vault` is protected, and reserved against managers. `notes` is ordinary. */
export const APPS = ['vault', 'notes'] as const;
export type AppName = (typeof APPS)[number];

/** A function gets the `Scene` of `scene.ts`. It runs again after each call that was not refused, so it can set up what the call uses up. */
export type Given<Value> = Value | ((scene, app: AppName) => Value | Promise<Value>);

export interface Options {
  /** The request's body, or a stream's upload. */
  readonly body?: Given<readonly unknown[]>;
  /** The node that receives a peer's call; by default a. */
  readonly to?: Given<string>;
  /** The node at which the owner calls, if that cannot be b. */
  readonly from?: Given<string>;
  /** The call lasts until its caller ends it. */
  readonly isEndless?: true;
  /** The handler's own error for the owner, where the scene lacks what the call needs or where it must refuse. */
  readonly fails?: Given<RegExp | undefined>;
  /** Its output holds this planted secret in a form that a search cannot find. */
  readonly reveals?: Given<string>;
  /** The input names this planted data for deletion, or accepts its loss. */
  readonly accepts?: RegExp;
  /** The owner's calls that return the scene to what other examples expect. */
  readonly after?: (scene, app: AppName) => Promise<unknown>;
  /** It changes the scene for good, so it runs after the others. */
  readonly isLast?: true;
}

export class Example {
  readonly input: Given<object>;
  readonly options: Options;
  readonly app: AppName | undefined;

  constructor(input: Given<object>, options: Options = {}, app?: AppName) {
    this.input = input;
    this.options = options;
    this.app = app;
  }
}

/** By method: its input, or one or more examples. */
export type Examples = Readonly<Record<string, Given<object> | Example | readonly Example[]>>;

export const example = (input: Given<object>, options?: Options): Example => new Example(input, options);

/** One example for the protected app, and one for the ordinary app. */
export const onApps = (input: Given<object>, options?: Options): Example[] =>
  APPS.map((app) => new Example(input, options, app));
