/** Buttons and links, and the context through which they start their actions. */
import { createContext, type JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { LabelledLink } from '#agent/platform/contract/panel.ts';
import type { Button, Message, Outcome } from '../panels/protocol.ts';
import { hrefOf } from './route.ts';

/** Runs `work`, and shows its progress and outcome. Resolves to false if the work failed. */
export type Track = (text: string, work: (progress: (text: string) => void) => Promise<Outcome>) => Promise<boolean>;

export const Controls = createContext<{
  press: (button: Button) => void;
  track: Track;
  /** The buttons of the failure that the message shows now. */
  remedies: readonly Button[];
}>({
  press: () => undefined,
  track: () => Promise.resolve(false),
  remedies: [],
});

/** Renders buttons for actions. `subject` names their table row for screen readers. */
export function Buttons({
  buttons = [],
  subject,
}: {
  buttons: readonly Button[] | undefined;
  subject?: string | undefined;
}): JSX.Element {
  const { press } = useContext(Controls);
  return (
    <span class="row">
      {buttons.map((button, index) => (
        <button
          key={button.label + index}
          type="button"
          class={button.danger ? 'danger' : button.primary ? 'primary' : undefined}
          aria-label={subject && `${button.label} ${subject}`}
          onClick={() => press(button)}
        >
          {button.label}
        </button>
      ))}
    </span>
  );
}

export function LinkButton({ link }: { link: LabelledLink }): JSX.Element {
  return (
    <a class={link.method ? 'button primary' : 'button'} href={hrefOf(link)}>
      {link.label}
    </a>
  );
}

/** The buttons and the link of a message, if it has any. */
export function Remedies({ actions = [], link }: Pick<Message, 'actions' | 'link'>): JSX.Element {
  return (
    <>
      {actions.length > 0 && <Buttons buttons={actions} />}
      {link && <LinkButton link={link} />}
    </>
  );
}
