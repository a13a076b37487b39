-- inet and cidr
create table hosts (a inet primary key, n cidr, m macaddr, m8 macaddr8)
insert into hosts values ('10.1.2.3', '10.1', '08:00:2b:01:02:03', '08:00:2b:01:02:03'), ('10.1.2.3/8', '10', '0800.2B01.0204', '0800.2b01.0203.0405'), ('10.0.0.0/8', '192.168', '08002b-010205', '08002b:0102030405'), ('10.0.0.0/9', '224', '8-0-2b-1-2-6', null), ('9.255.0.1/7', '0/0', 'ffffffffffff', 'ffffffffffffffff'), ('::1', '::/0', null, null), ('2001:DB8::7/33', '2001:db8:0:1::/64', null, null), ('::ffff:1.2.3.4/120', '::ffff:1.2.3.0/120', null, null), ('172.016/16', '0xac1', null, null), ('fe80::/10', 'fe80::/10', null, null), ('::1.2.3.4', '1:0:0:2::3/128', null, null)
create index on hosts (n desc)
select * from hosts order by a
select n, abbrev(n), n::text, n::inet, set_masklen(n, 5) from hosts order by n
select host(a), text(a), abbrev(a), family(a), masklen(a), network(a), broadcast(a), netmask(a), hostmask(a), a::cidr, set_masklen(a, -1), ~a, a + 300, 2 + a, a - 1, inet_send(a), cidr_send(n) from hosts
select x.a, y.n, x.a < y.n, x.a = y.n, x.a << y.n, x.a <<= y.n, x.a >> y.n, x.a >>= y.n, x.a && y.n from hosts x, hosts y
select inet_merge(x.a, y.n), x.a & y.n, x.a | y.n from hosts x, hosts y where inet_same_family(x.a, y.n)
select x.a from hosts x join hosts y on x.a = y.n
select a from hosts where n = '10/8' or n in ('::/0', '224/4')
select a from hosts where a > '10.0.0.0/8' and a <= '::1'
select a from hosts where n = any('{10.0.0.0/8,1.1.1.1}')
select min(a), max(n), array_agg(a order by a), count(distinct n) from hosts
insert into hosts values ('10.1.2.3/32')
select inet '1.0.0.1' - inet '255.0.0.0', inet '::5' - inet '::1:0'
select inet '1::' - inet '::1'
select inet '255.255.255.255' + 1
select inet '::' - 1
select inet '::1' & inet '1.1.1.1'
select inet_merge('::1', '1.1.1.1')
select set_masklen(inet '1.1.1.1', 33)
select cidr '10.1.2.3/8'
select inet '10.1'
select inet '10/16'
select inet '1.2.3.256'
select inet '1.2.3.4/33'
select inet ' 1.2.3.4'
select inet '::1/064'
select inet '1::2::3'
select cidr ''
-- macaddr
select m, trunc(m), ~m, m & '0f:0f:0f:0f:0f:0f', m | '10:00:00:00:00:00', m::macaddr8, m::macaddr8::macaddr, macaddr_send(m) from hosts where m > '00:00:00:00:00:00' order by m
select trunc(m8), ~m8, macaddr8_set7bit(m8), macaddr8_cmp(m8, m) from hosts
select macaddr8 '01:02:03:04:05:06:07:08'::macaddr
select macaddr '01:02:03:04:05'
select macaddr '01:02:03:04:05:100'
select macaddr8 '01:02-03:04:05:06'
-- bit strings
create table flags (v varbit(20) primary key, b bit(9) default b'101010101', one bit)
insert into flags (v) values (''), ('0'), ('1'), ('0000000'), ('00000000'), ('00000001'), (x'fF'), ('1111111'), ('x1234'), (b'10')
insert into flags values (b'11', b'000011110', '1')
select *, length(v), octet_length(v), bit_count(v), ~v, v << 3, v >> 2, v << -1, v || b, v::bit(8), v::varbit(3), varbit_send(v) from flags order by v
select substring(v from 2 for 7), substring(v from -1 for 4), substring(v from 8), position(b'01' in v), position(v in b), overlay(b placing v from 3), overlay(v placing '11' from 2 for 5) from flags
select b & '111100001', b | '111100001', b # '111100001', get_bit(b, 8), set_bit(b, 7, 1), b::int, b::int8 from flags
select bit_and(b), bit_or(b), bit_xor(b), bit_or(one) from flags
select v, bit_xor(b) over (order by v) from flags
select v from flags where v >= b'1' and v < '11111111'
select 44::bit(10), 44::bit(3), (-44)::bit(70), 5::bit, 5::int8::bit(4), x'ffffffff'::int, x'ffffffff'::int8, array[5, 6]::bit(2)[], ('x' || md5('a'))::bit(64)::int8
select column_name, data_type, character_maximum_length from information_schema.columns where table_name = 'flags'
select format_type(1560, -1), format_type(1560, null), format_type(1563, 3), format_type(1266, 2)
insert into flags values ('101', '1')
insert into flags values (x'123456')
select b'12'
select x'g'
select b'1' & b'10'
select x'123456789'::int
select get_bit(b'1', 1)
select set_bit(b'1', 0, 2)
select '1'::bit(0)
-- money
create table prices (p money primary key)
insert into prices values ('$1,234,567.895'), ('(12.5)'), (3), (0.014), ('- $ 7'), ('110.20'), ('')
select p, p + p, p - '1', p * 3, 2.5 * p, p / 7, p / 0.3::float4, p / '2'::money, p::numeric, cash_words(p), cash_send(p) from prices order by p
select sum(p), min(p), max(p), array_agg(p order by p) from prices
select '-92233720368547758.08'::money, '92233720368547758.07'::money
select '92233720368547758.08'::money
select '92233720368547758.07'::money + '0.01'
select '1'::money * 'nan'::float8
select '1'::money / 0
select '1 euro'::money
select 9223372036854775807::money
select coalesce('1'::money, 0)
-- time with time zone
create table shifts (t timetz(3) primary key)
insert into shifts values ('12:00+02'), ('10:00Z'), ('05:00 EST'), ('24:00-15:59'), ('00:00:01.23456+05:30:15'), ('2021-07-01 08:00 Europe/Berlin'), ('4:05 pm'), ('allballs')
select t, t::time, t::timetz(0), t + '13 hours'::interval, t - interval '1 day 1 min', date '2020-02-28' + t, t at time zone 'Asia/Tokyo', t at time zone interval '-3:30', timetz_send(t) from shifts order by t
select extract(epoch from t), extract(second from t), date_part('hour', t), extract(timezone from t), extract(timezone_minute from t), (t, '23:00+00') overlaps (timetz '09:00+00', '10:00+00') from shifts
select t, count(*) over (order by t range interval '4 hours' preceding), min(t) over (), max(t) over () from shifts
select pg_typeof(current_time), current_time(0)::text ~ '^..:..:..\+00$', current_time = now()::timetz, current_time = 'now'
set timezone = 'Asia/Kolkata'
select timetz '10:00', time '10:00'::timetz, timestamptz '2020-01-01 00:00Z'::timetz, time '15:30' < timetz '10:01Z'
reset timezone
select timetz '10:00 Europe/Berlin'
select timetz '10:00+16'
select timetz '25:00'
select extract(day from timetz '10:00')
-- domains and enums
create domain small as numeric(3, 1) check (value < 10)
prepare takes(small, int) as select $1 + $2
execute takes(1.26, 20)
execute takes(11, 0)
select pg_typeof(x), pg_typeof(x + 1), pg_typeof((select x)), pg_typeof('{1}'::small[]) from (select 1::small) t(x)
create domain needed as int not null
create table joined as select n from (select) a left join (select 1::needed n) b on false
create type crowd as enum ('first', 'other')
do $$ begin for i in 1..60 loop execute format('alter type crowd add value %L before %L', i, 'other'); end loop; end $$
select enum_range(null::crowd)::text, array_agg(enumlabel order by enumsortorder), count(distinct enumsortorder) from pg_enum where enumtypid = 'crowd'::regtype
select 'anyelement'::regtype, format_type(2279, null), int4larger(1, 2), date_smaller('2020-01-01', '2019-01-01'), numeric_inc(1.5), timestamptz(date '2020-01-01', time '10:00')
