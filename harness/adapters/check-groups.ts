/** Validates an adapter's `groups`. */

import type { MemberGroup } from '../../domain/model/system.ts';
import { dependencyNamesOf, type SystemWith } from '../../domain/model/systems/system-capabilities.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import { parseTargets } from '../../nemesis/targets.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { checkFields, type FieldRules, HOST_NAME, isObject, isText } from './check-fields.ts';

const FIELDS: FieldRules<MemberGroup> = {
  members: ['a whole number from 1', ({ members }) => Number.isInteger(members) && members > 0],
  lists: ['a list of groups', ({ lists = [] }) => Array.isArray(lists) && lists.every(isText)],
  servesClients: ['true or false', ({ servesClients = true }) => typeof servesClients === 'boolean'],
  program: [
    'the name or path of an executable',
    ({ program = '-', image }) => isText(program) && Boolean(program || image),
  ],
  image: ['the name of an image', ({ image = '-' }) => isText(image) && image !== ''],
};

/** Throws a UserError. `path` is that of the adapter's module. */
export function checkGroups(system: SystemWith<'formation' | 'preparation'>, path: string): void {
  const { groups } = system;
  if (groups === undefined) return;
  const entries = isObject(groups) ? Object.entries(groups) : [];
  if (entries.length === 0 || entries.length > PLAN_LIMITS.groups || !entries.every(([, group]) => isObject(group))) {
    const what = `the adapter's groups must have an object for each of 1 to ${PLAN_LIMITS.groups} groups`;
    throw new UserError(what, path, 'write groups: { server: { members: 3 }, worker: { members: 2 } }');
  }
  const names = entries.map(([name]) => name);
  for (const [name, group] of entries) {
    if (!HOST_NAME.test(name))
      throw new UserError(
        "a group's name must have up to 32 lowercase letters, digits and hyphens",
        name,
        'use a name such as worker',
      );
    if (
      /^n\d+$/.test(name) ||
      parseTargets(name, 'a group').type !== 'names' ||
      dependencyNamesOf(system).includes(name)
    )
      throw new UserError("a group's name already stands for other targets", name, 'use a name such as worker');
    checkFields(`group ${name}`, group, FIELDS, path);
    const unknown = group.lists?.find((listed) => !names.includes(listed));
    if (unknown !== undefined)
      throw unknownName(`the group ${name} lists an unknown group`, unknown, names, `use ${names.join(', ')}`);
  }
  const unlisted = names.find((name) => entries.every(([, { lists = names }]) => !lists.includes(name)));
  if (unlisted !== undefined)
    throw new UserError(
      'no view would show the members of a group',
      unlisted,
      'add it to the lists of a group, or make it a dependency',
    );
  if (entries.every(([, { servesClients }]) => servesClients === false))
    throw new UserError("none of the adapter's groups serves clients", path, 'leave servesClients out of one');
}
