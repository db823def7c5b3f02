// The roles, with their weights, quotas and resources.

import type { ListedAmounts } from '../../../messages/list.ts'
import { type Column, DataTable } from '../components/data-table.tsx'
import { amountsText, formatNumber, formatPercent } from '../data/format.ts'
import { Fact } from '../components/header.tsx'
import { roleHref } from '../data/routes.ts'
import { largestShare } from '../data/summary.ts'
import { useQuery } from '../data/use-query.ts'
import { WhyOffers } from '../components/why-offers.tsx'

/** Amounts by name; memory and disk in MB. */
type ByName = Readonly<Record<string, number>>

/** A role in the response of `GET /roles`. */
export interface Role {
  readonly name: string
  readonly weight: number
  readonly quota: { readonly guarantee: ByName; readonly limit: ByName; readonly consumed: ByName }
  readonly allocated: ByName
  readonly offered: ByName
  readonly reserved: ByName
  readonly frameworks: readonly string[]
}

export interface RolesPageProps {
  readonly total: ListedAmounts
}

export function RolesPage({ total }: RolesPageProps) {
  const { value, problem } = useQuery<{ readonly roles: readonly Role[] }>('roles', 2000)
  if (!value) return <p class="empty">{problem?.text ?? 'Loading…'}</p>
  return (
    <>
      <h1 class="visually-hidden">Roles</h1>
      <DataTable
        title="Roles"
        rows={value.roles}
        columns={columnsOf(total)}
        keyOf={nameOf}
        textOf={nameOf}
        initialSort={{ title: 'Role', descending: false }}
        empty="No roles. A role is listed while it has a framework, a weight, a quota or a reservation."
      />
    </>
  )
}

const nameOf = (role: Role) => role.name

function columnsOf(total: ListedAmounts): Column<Role>[] {
  return [
    {
      title: 'Role',
      value: nameOf,
      cell: role => (
        <a class="name" href={roleHref(role.name)}>
          {role.name}
        </a>
      ),
    },
    {
      title: 'Share',
      kind: 'number',
      value: role => largestShare(role.allocated, total).share,
      cell: role => <Share role={role} total={total} />,
      card: 'top',
    },
    {
      title: 'Weight',
      kind: 'number',
      value: role => role.weight,
      cell: role => formatNumber(role.weight),
    },
    {
      title: 'Frameworks',
      kind: 'number',
      value: role => role.frameworks.length,
      cell: role => formatNumber(role.frameworks.length),
      from: 'medium',
    },
    { ...amounts('Allocated', role => role.allocated), card: 'titled' },
    amounts('Offered', role => role.offered),
    amounts('Reserved', role => role.reserved),
    { title: 'Quota', cell: role => <Quota role={role} />, card: 'line' },
  ]
}

function amounts(title: string, of: (role: Role) => ByName): Column<Role> {
  return { title, cell: role => <Listed amounts={of(role)} />, from: 'medium' }
}

function Share({ role, total }: { readonly role: Role; readonly total: ListedAmounts }) {
  const { share, name } = largestShare(role.allocated, total)
  return (
    <span class="used-of">
      {formatPercent(share)} <span class="of">{share > 0 && `of ${name}`}</span>
      <span class="thin-bar" aria-hidden="true">
        <span class="used" style={{ width: `${Math.min(100, share * 100)}%` }} />
      </span>
    </span>
  )
}

function Listed({ amounts: all }: { readonly amounts: ByName }) {
  const text = amountsText(all)
  return text === '' ? <span class="none">–</span> : <span class="amounts">{text}</span>
}

/** For each resource with a quota: how much counts against it. */
function Quota({ role: { quota } }: { readonly role: Role }) {
  const { guarantee, limit, consumed } = quota
  const names = [...new Set([...Object.keys(guarantee), ...Object.keys(limit)])]
  if (names.length === 0) return <span class="none">none</span>
  return (
    <ul class="quota">
      {names.map(name => {
        const used = consumed[name] ?? 0
        const most = limit[name]
        const isFull = most !== undefined && used >= most
        const words = [
          ...(guarantee[name] === undefined
            ? []
            : [`guaranteed ${amountsText({ [name]: guarantee[name] })}`]),
          ...(most === undefined ? [] : [`limit ${amountsText({ [name]: most })}`]),
        ]
        return (
          <li key={name}>
            {amountsText({ [name]: used })} in use, {words.join(', ')}
            {isFull && <span class="badge unsure">full</span>}
          </li>
        )
      })}
    </ul>
  )
}

/** The page of one role: its resources, its offers, and the reasons that limit them. */
export function RolePage({ name }: { readonly name: string }) {
  const { value } = useQuery<{ readonly roles: readonly Role[] }>('roles', 2000)
  const role = value?.roles.find(one => one.name === name)
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/roles">Roles</a>
      </nav>
      <h1>{name}</h1>
      {value && !role && (
        <p class="note">This role has no frameworks, weight, quota or reservations.</p>
      )}
      {role && (
        <dl class="facts boxed">
          <Fact name="Weight">{formatNumber(role.weight)}</Fact>
          <Fact name="Allocated">{amountsText(role.allocated) || 'nothing'}</Fact>
          <Fact name="Reserved">{amountsText(role.reserved) || 'nothing'}</Fact>
          <Fact name="Quota">
            <Quota role={role} />
          </Fact>
        </dl>
      )}
      {role && role.frameworks.length > 0 && <WhyOffers about="role" id={name} />}
    </>
  )
}
