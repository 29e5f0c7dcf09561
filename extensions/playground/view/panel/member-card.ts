/** The panel for the selected member: its state, buttons that inject faults, and the explanation of its view. */
import { at } from '../../../../reports/circle/at.ts';
import { ALIVE, DEAD, DOWN, PAUSED, STATES } from '../../../../reports/circle/states.ts';
import { hasClockSkew, isByzantineAt, namesOf, seconds } from '../fault-labels.ts';
import { button, el, note } from '../page/dom.ts';
import type { Player } from '../page/player.ts';
import type { PlaybackState } from '../playback-state.ts';
import { type MemberActionType, supportsByzantine } from '../scenario-spec.ts';
import { lastContactMs } from '../view-provenance.ts';

const STATE_PHRASES = ['is down', 'is running', 'is paused'] as const;
const STATUS_PHRASES = [
  (name: string) => `does not list ${name}`,
  (name: string) => `marks ${name} alive`,
  (name: string) => `suspects ${name}`,
  (name: string) => `marks ${name} dead`,
  (name: string) => `lists ${name} as left`,
] as const;
const MAX_BUTTONS = 8;

export function instructions({ isStored, isChallenge }: Player): Node[] {
  if (isChallenge) {
    const how = 'Draw a line through the cluster. A new line replaces the previous one.';
    return [
      el('h2', {}, 'One partition'),
      el('p', {}, how),
      note('You win if each side marks the other dead at the end.'),
    ];
  }
  if (isStored) {
    const how = 'Click a member to see its view, or a cell below to see when it changed.';
    return [
      el('h2', {}, 'Inspect the run'),
      el('p', {}, how),
      note('To inject faults yourself, choose a scene above.'),
    ];
  }
  const how =
    'Draw a line through the cluster to partition it. Click a member to see its view, kill it, pause it or skew its clock.';
  const hint = note('Earlier events stay the same; the rest of the run is simulated again.');
  return [el('h2', {}, 'Inject a fault'), el('p', {}, how), hint];
}

export function memberCard(player: Player, playback: PlaybackState): Node[] {
  const { selected, about } = player;
  const name = playback.name(selected);
  const title = el('h2', {}, `${name} ${at(STATE_PHRASES, at(playback.truth, selected))}`);
  const card: Node[] = [title, buttonsFor(player, playback)];
  if (!player.canInject && !player.isStored) card.push(note('The load has ended. Rewind to inject a fault.'));
  if (playback.run.tracksRumor) return [...card, ...rumorPath(player, name)];
  if (about >= 0) return [...card, ...explanation(player, playback)];
  return playback.truth[selected] === DOWN ? card : [...card, ...notAliveList(player, playback)];
}

function buttonsFor(player: Player, playback: PlaybackState): HTMLElement {
  const { selected, canInject } = player;
  const close = button('Close', () => player.select(-1));
  if (player.isStored || player.isChallenge) return el('div', { className: 'row' }, close);
  const { run, ms, truth } = playback;
  const state = truth[selected];
  const toggle = (type: MemberActionType, isOn: boolean, begin: string, end: string): HTMLElement => {
    const disabled = !canInject || (state === DOWN && type !== 'kill');
    const onClick = (): void => (isOn ? player.end(type, selected) : player.begin(type, selected));
    return button(isOn ? end : begin, onClick, { disabled });
  };
  const row = [toggle('kill', state === DOWN, 'Kill', 'Restart'), toggle('pause', state === PAUSED, 'Pause', 'Resume')];
  if (supportsByzantine(player.scenario))
    row.push(toggle('lie', isByzantineAt(run, selected, ms), 'Make Byzantine', 'Make correct'));
  row.push(toggle('clock', hasClockSkew(run, selected, ms), 'Set clock back', 'Reset clock'));
  return el('div', { className: 'row' }, ...row, close);
}

function rumorPath(player: Player, name: string): Node[] {
  const title = player.steps.length === 0 ? `${name} has not received it yet.` : `How did ${name} receive it?`;
  return [el('h2', {}, title), stepsOf(player)];
}

function explanation(player: Player, playback: PlaybackState): Node[] {
  const { selected, about } = player;
  const status = playback.viewOf(selected, about);
  const [name, subject] = [playback.name(selected), playback.name(about)];
  const contactMs = status === DEAD ? lastContactMs(playback, selected, about) : undefined;
  const contactText = contactMs === undefined ? '' : ` ${name} last sent it a message at ${seconds(contactMs, 2)}.`;
  const title = `${player.isStored ? 'Since when?' : 'Why?'} ${name} ${at(STATUS_PHRASES, status)(subject)}.`;
  const truth = `In fact, ${subject} ${at(STATE_PHRASES, at(playback.truth, about))}.${contactText}`;
  return [el('h2', {}, title), el('p', { className: 'truth' }, truth), stepsOf(player)];
}

function stepsOf(player: Player): HTMLElement {
  const items = player.steps.map(({ ms, text }) => {
    const content = [el('b', {}, seconds(ms, 2)), ` ${text}`];
    return el('li', {}, el('button', { type: 'button', onclick: () => player.seek(ms) }, ...content));
  });
  return el('ol', {}, ...items);
}

/** Lists the members that the selected member does not see as alive, each as a button that explains why. */
function notAliveList(player: Player, playback: PlaybackState): Node[] {
  const { selected } = player;
  const name = playback.name(selected);
  const notAlive = Array.from(playback.truth.keys()).filter(
    (member) => member !== selected && playback.viewOf(selected, member) !== ALIVE,
  );
  if (notAlive.length === 0) return [el('p', {}, `${name} marks all others alive.`)];
  const buttons = notAlive.slice(0, MAX_BUTTONS).map((member) => {
    const status = at(STATES, playback.viewOf(selected, member));
    return button(`${playback.name(member)} ${status} – why?`, () => player.select(selected, member));
  });
  const others = namesOf(playback.run.members, notAlive.slice(MAX_BUTTONS));
  const rest = others === '' ? [] : [note(`Also ${others}: click their cells below.`)];
  return [el('p', {}, `View of ${name}:`), el('div', { className: 'row' }, ...buttons), ...rest];
}
