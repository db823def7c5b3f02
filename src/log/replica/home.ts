// Checks whether a replica may vote where it is started. Pure.
//
// Beside its votes a replica keeps its home: the address of its process, and the members with which it was started. Its
// votes count only there. Two mistakes of operators would break the log. With a list of masters changed by hand, two
// logs that were written apart would vote on the same positions. With a copied directory one replica would vote twice,
// the second time without the memory of the first.

import { UserError } from '../../base/errors.ts'
import type { ReplicaStatus } from '../../messages/log.ts'
import type { Home } from '../disk/storage.ts'

/** The home of a backup. Earlier versions refuse it too, wherever they are started, since no list and no quorum fits it. */
export const BACKUP: Home = {
  self: 'backup',
  kind: 'list',
  members: ['backup', 'to be restored'],
  quorum: 99,
}

/**
 * Throws a `UserError` if a replica that takes part in a log was moved to a place where it must not vote. `version`:
 * how many changes of members the log has chosen. After the first change the list in the flags no longer counts.
 */
export function checkHome(
  home: Home | undefined,
  now: Home,
  { status, version }: { readonly status: ReplicaStatus; readonly version: number },
): void {
  if (home?.self === BACKUP.self)
    throw new UserError('conflict', 'This directory is a backup of a replicated log.', {
      hint: `Restore it: mesos-log restore --from=BACKUP --work_dir=DIRECTORY --self=${now.self}.`,
    })
  // An EMPTY replica has not promised or accepted anything.
  if (!home || status === 'EMPTY') return
  // A RECOVERING replica may have missed changes of members. It will ask the members that vote.
  const isKnown = status === 'RECOVERING' && sharesOthers(home, now)
  if (version === 0 && !isKnown && !isSameEnsemble(home, now)) {
    throw new UserError('conflict', `${nameOf(home)}, and is now to be ${partOf(now)}.`, {
      hint: hintFor(home, now),
    })
  }
  const moved = home.self !== now.self && (version > 0 || home.members.length > 1)
  if (moved && home.kind === 'list' && now.kind !== 'live') {
    throw new UserError(
      'conflict',
      `This replicated log belongs to the process at ${home.self}, not to this one at ${now.self}.`,
      {
        hint:
          version > 0
            ? `Start this master with an empty work_dir, and add it: mesos-log members --add=${now.self}. A copy of another master's log would vote in that master's place. If all masters have new addresses, run mesos-log relocate on each.`
            : `Start this master with an empty work_dir: it recovers from the others. A copy of another master's log would vote in that master's place. If ${home.self} has become ${now.self}, run mesos-log relocate first.`,
      },
    )
  }
}

function isSameEnsemble(home: Home, now: Home): boolean {
  const isOne = home.quorum === 1 && home.members.length < 2
  // The replica of a log with one member may move to any address.
  if (isOne) return now.quorum === 1 && now.members.length < 2
  if (home.kind === 'list' && now.kind === 'list')
    return home.members.toSorted().join() === now.members.toSorted().join()
  if (now.kind === 'alone') return false
  // This is how Mesos adds masters, one at a time: a majority of the old ones and a majority of the new ones share a
  // member.
  const isStep = home.kind === 'live' && now.kind === 'live' && now.quorum > 1
  return Math.abs(home.quorum - now.quorum) <= (isStep ? 1 : 0)
}

function sharesOthers(home: Home, now: Home): boolean {
  return home.members.some(it => it !== home.self && it !== now.self && now.members.includes(it))
}

function nameOf({ kind, members, quorum }: Home): string {
  if (kind === 'live')
    return `This replicated log was written by masters with a quorum of ${quorum}`
  if (kind === 'alone') return 'This replicated log was written by a single master'
  return `This replicated log was written by the masters ${members.join(',')}`
}

function partOf({ kind, members, quorum }: Home): string {
  if (kind === 'live') return `one of those with a quorum of ${quorum}`
  return kind === 'alone' ? 'that of a single master' : `that of ${members.join(',')}`
}

function hintFor(home: Home, now: Home): string {
  if (home.members.length < 2 && home.quorum === 1)
    return `To add masters, start this one with --masters=${now.self}, and add the others one by one, with empty work_dirs: mesos-log members --add. Then list all of them in each --masters.`
  if (now.kind === 'alone')
    return "Start it with --masters or --zk, as before: alone, its log would diverge from the others'. If they are permanently lost: mesos-log restore."
  return 'Start it as before (it learns the current members from the log), and add or remove masters while they run: mesos-log members. If all have new addresses, run mesos-log relocate on each first.'
}
