/**
 * Checks mass conservation. The two sides of an exchange must sum to 0, and each must be applied once. A participant
 * must end an epoch with its input plus its net transfers. If only one side of an exchange was applied, the initiator
 * must report it as pending at the end of the epoch. This cannot be checked for an initiator that did not finish the
 * epoch (a crash, the end of the run).
 */
import type { CheckContext, MaybeResult } from '../../../domain/facts/checker.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { claimOf, conclude, operationsPlanned } from '../common/claims.ts';
import type { AggregateLog, Epoch, MassExchange, TransferLine } from './aggregate-log.ts';

/**
 * Rounding tolerance for a balance, as a fraction of the sum of all amounts: floating-point sums depend on their order.
 */
const ROUNDING = 1e-9;
/**
 * Rounding tolerance for one exchange, as a fraction of the sum of all inputs: each side adds the transfer to its own
 * mass.
 */
const EXCHANGE_ROUNDING = 1e-13;

export function checkMassConservation(context: CheckContext, channel: CheckedChannel, log: AggregateLog): MaybeResult {
  const claimed = claimOf(context, channel, 'mass-conservation');
  if (claimed === undefined) return undefined;
  const violations = new Violations();
  let exchanges = 0;
  let pending = 0;
  for (const [number, epoch] of log.epochs) {
    exchanges += epoch.exchanges.size;
    for (const { what, lines } of epoch.repeated) {
      violations.add(
        'duplicate',
        () => `${what}, at ${formatTimestamp(lines[0].time)} and at ${formatTimestamp(lines[1].time)}.`,
        () => lines as readonly Data[],
      );
    }
    pending += checkExchanges(number, epoch, violations);
    checkBalances(number, epoch, violations);
  }
  const planned = operationsPlanned(context, channel.name).size > 0;
  const isSingleMember = context.plan.members.length < 2;
  return conclude(claimed, {
    checked: exchanges,
    ...violations.findings,
    inapplicable: !planned
      ? 'the plan has no inputs for this protocol'
      : isSingleMember
        ? 'the plan has one member, so there are no exchanges'
        : undefined,
    missing: exchanges === 0 ? 'no exchange happened' : undefined,
    validReason: `${plural(exchanges, 'exchange')} in ${plural(log.epochs.size, 'epoch')} conserved mass (${pending} still pending at the end of their epoch)`,
    invalidReason: `${plural(violations.count, 'violation')} of mass conservation, in an exchange or in a member's total at the end of an epoch (${plural(exchanges, 'exchange')} in ${plural(log.epochs.size, 'epoch')})`,
    details: { epochs: log.epochs.size, exchanges, pending },
  });
}

/** Checks the exchanges of an epoch. Returns how many one-sided exchanges their initiators reported as pending. */
function checkExchanges(number: number, epoch: Epoch, violations: Violations): number {
  const oneSided = new Map<string, MassExchange[]>();
  // A transfer is added to the member's mass, so its rounding error scales with the inputs.
  const scale = [...epoch.entries.values()].reduce((sum, { input }) => sum + Math.abs(input), 1);
  for (const exchange of epoch.exchanges.values()) {
    const { started, initiator, responses } = exchange;
    const [firstResponse] = responses;
    if (started === undefined || firstResponse === undefined) {
      oneSided.getOrInsertComputed(initiator, () => []).push(exchange);
      continue;
    }
    if (responses.some((response) => imbalanceOf(started, response, scale) === undefined)) continue;
    const quantity = imbalanceOf(started, firstResponse, scale) ?? 'value';
    violations.add(
      'unbalanced',
      () =>
        `In exchange ${started.exchange} of epoch ${number}, ${started.member} got ${started[quantity]} of ${quantity} and ${firstResponse.member} ${firstResponse[quantity]}: the sum must be 0.`,
      () => [started as Data, firstResponse as Data],
      firstResponse.time,
    );
  }
  let pending = 0;
  for (const [initiator, exchanges] of oneSided) {
    const final = epoch.finals.get(initiator);
    if (final === undefined) continue;
    pending += Math.min(exchanges.length, final.pending);
    if (exchanges.length <= final.pending) continue;
    // Only a count of pending exchanges is reported, so any of the one-sided exchanges may be among them.
    const nonZero = exchanges.filter((exchange) => transfersMass(exchange, scale));
    const isWrong = nonZero.length > final.pending;
    const reported = isWrong ? nonZero : exchanges;
    const effect = isWrong
      ? 'Mass was not conserved'
      : 'They transferred no mass here, but would otherwise violate conservation';
    violations.add(
      'one-sided',
      () =>
        `${initiator} ended epoch ${number} at ${formatTimestamp(final.time)} with ${final.pending} exchanges pending, but ${reported.length} of its exchanges took effect on only one side. ${effect}.`,
      () => [...reported.map((exchange) => lineOf(exchange) as Data), final as Data],
      // Prefer a witness in which the sum is actually wrong.
      isWrong ? final.time : undefined,
    );
  }
  return pending;
}

const QUANTITIES = ['value', 'weight', 'part'] as const;
type Quantity = (typeof QUANTITIES)[number];

/** Returns the quantity for which the two sides of an exchange do not sum to 0, or undefined if all balance. */
function imbalanceOf(started: TransferLine, response: TransferLine, scale: number): Quantity | undefined {
  return QUANTITIES.find((kind) => Math.abs(started[kind] + response[kind]) > EXCHANGE_ROUNDING * scale);
}

const lineOf = ({ started, responses }: MassExchange): TransferLine | undefined => started ?? responses[0];

/** Whether an exchange transferred any mass. Members with equal values transfer none. */
function transfersMass(exchange: MassExchange, scale: number): boolean {
  const line = lineOf(exchange);
  return line !== undefined && QUANTITIES.some((kind) => Math.abs(line[kind]) > EXCHANGE_ROUNDING * scale);
}

function checkBalances(number: number, epoch: Epoch, violations: Violations): void {
  for (const [participantId, final] of epoch.finals) {
    const entry = epoch.entries.get(participantId);
    const balance = epoch.balances.get(participantId) ?? { value: 0, weight: 0, part: 0, turnover: 0 };
    const expected = {
      value: (entry?.input ?? 0) + balance.value,
      weight: (entry === undefined ? 0 : 1) + balance.weight,
      part: (entry?.part ?? 0) + balance.part,
    };
    const scale = Math.abs(entry?.input ?? 0) + 2 + balance.turnover;
    const isBalanced = (difference: number): boolean => Math.abs(difference) <= ROUNDING * scale;
    const wrong = QUANTITIES.find((kind) => !isBalanced(final[kind] - expected[kind]));
    if (wrong === undefined) continue;
    violations.add(
      'drift',
      () =>
        `${participantId} ended epoch ${number} at ${formatTimestamp(final.time)} with ${wrong} ${final[wrong]}, but its input and its exchanges add up to ${expected[wrong]}.`,
      () => [entry as Data | undefined, final as Data],
      final.time,
    );
  }
}
