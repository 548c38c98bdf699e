/** A list of notices, which leaves most of a phone's screen to what follows it. */
import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { Notice } from '#agent/platform/contract/panel.ts';
import type { Button } from '../panels/protocol.ts';
import { Buttons, Controls, LinkButton } from './buttons.tsx';
import { Prose } from './cell.tsx';
import { Consequences, Folded, NoticeView } from './notice.tsx';

const NOTICES_SHOWN = 3;
/** A problem takes a quarter of a phone's screen, so each one after the first shows only its headline. */
const PROBLEMS_SHOWN = 1;
const HEADLINES_SHOWN = 2;

type List = readonly Notice<Button>[];

export function Notices({ notices: all }: { notices: List }): JSX.Element {
  // While the message of a failed action offers a problem's buttons, it stands for that problem.
  const { remedies } = useContext(Controls);
  const isInMessage = ({ id }: Button): boolean => remedies.some((remedy) => remedy.id === id);
  const notices = all.filter(({ actions = [] }) => actions.length === 0 || !actions.every(isInMessage));
  const major = notices.filter(({ isMinor }) => isMinor !== true);
  const minor = notices.filter(({ isMinor }) => isMinor === true);
  const areProblems = notices.some(({ consequences }) => consequences !== undefined);
  const inFull = areProblems ? PROBLEMS_SHOWN : NOTICES_SHOWN;
  const headlines = areProblems ? major.slice(inFull, inFull + HEADLINES_SHOWN) : [];
  const rest = major.slice(inFull + headlines.length);
  return (
    <div class="notices">
      {major.slice(0, inFull).map(inFullView)}
      {headlines.map((notice, index) => (
        <Line key={index} label="" notices={[notice]} />
      ))}
      <Line label={`${rest.length} more`} notices={rest} />
      <Line label={minor.length === 1 ? '1 notice' : `${minor.length} notices`} notices={minor} />
    </div>
  );
}

/** One line that opens to show its notices. */
function Line({ label, notices }: { label: string; notices: List }): JSX.Element | null {
  const [first] = notices;
  if (first === undefined) return null;
  return (
    <details class={`line ${first.tone}`}>
      <summary>
        <span class="status">
          {label && <strong>{label}: </strong>}
          <Prose text={first.text} />
        </span>
      </summary>
      {notices.map(inFullView)}
    </details>
  );
}

function inFullView(notice: Notice<Button>, index: number): JSX.Element {
  return (
    <NoticeView key={index} {...notice}>
      {notice.effects && (
        <ul>
          {notice.effects.map((text) => (
            <li key={text}>
              <Prose text={text} />
            </li>
          ))}
        </ul>
      )}
      <Folded lines={notice.details} />
      <Buttons buttons={notice.actions} subject={notice.subject} />
      {notice.link && <LinkButton link={notice.link} />}
      <Consequences lines={notice.consequences} />
    </NoticeView>
  );
}
