-- JetBrains DataGrip (https://www.jetbrains.com/datagrip). It is closed, so the statements follow logs in the public reports and tests of
-- datafusion-postgres, Doltgres and Memgres. Those for columns, names, comments and rows are in the style of these.
select current_database() as a, current_schemas(false) as b;

SHOW TRANSACTION ISOLATION LEVEL;

select round(extract(epoch from pg_postmaster_start_time() at time zone 'UTC')) > 0 as startup_time;

select L.transactionid::varchar::bigint as transaction_id from pg_catalog.pg_locks L where L.transactionid is not null
order by pg_catalog.age(L.transactionid) desc limit 1;

select case when pg_catalog.pg_is_in_recovery() then null else (pg_catalog.txid_current() % 4294967296)::varchar::bigint end as current_txid;

select N.oid::bigint as id, datname as name, D.description, datistemplate as is_template, datallowconn as allow_connections,
  pg_catalog.pg_get_userbyid(N.datdba) as "owner"
from pg_catalog.pg_database N left join pg_catalog.pg_shdescription D on N.oid = D.objoid
order by case when datname = pg_catalog.current_database() then -1::bigint else N.oid::bigint end;

select N.oid::bigint as id, N.xmin as state_number, nspname as name, D.description, pg_catalog.pg_get_userbyid(N.nspowner) as "owner"
from pg_catalog.pg_namespace N left join pg_catalog.pg_description D on N.oid = D.objoid
order by case when nspname = pg_catalog.current_schema() then -1::bigint else N.oid::bigint end;

show DateStyle;

select name, is_dst from pg_catalog.pg_timezone_names where name = 'Asia/Tokyo'
union distinct select abbrev as name, is_dst from pg_catalog.pg_timezone_abbrevs where abbrev = 'UTC';

select R.oid::bigint as role_id, rolname as role_name, rolsuper is_super, rolinherit is_inherit, rolcreaterole can_createrole,
  rolcreatedb can_createdb, rolcanlogin can_login, rolreplication is_replication, rolconnlimit conn_limit, rolvaliduntil valid_until,
  rolbypassrls bypass_rls, rolconfig config, D.description
from pg_catalog.pg_roles R left join pg_catalog.pg_shdescription D on D.objoid = R.oid;

select member id, roleid role_id, admin_option from pg_catalog.pg_auth_members order by id, roleid::text;

select T.oid::bigint as id, T.spcname as name, T.xmin as state_number, pg_catalog.pg_get_userbyid(T.spcowner) as owner,
  pg_catalog.pg_tablespace_location(T.oid) as location, T.spcoptions as options, D.description as comment
from pg_catalog.pg_tablespace T left join pg_catalog.pg_shdescription D on D.objoid = T.oid;

select T.oid as object_id, T.spcacl as acl from pg_catalog.pg_tablespace T
union all select T.oid as object_id, T.datacl as acl from pg_catalog.pg_database T;

select usesuper from pg_user where usename = current_user;

select E.oid as id, E.xmin as state_number, extname as name, extversion as version, extnamespace as schema_id, nspname as schema_name,
  array(select unnest from unnest(available_versions) where unnest > extversion) as available_updates
from pg_catalog.pg_extension E join pg_namespace N on E.extnamespace = N.oid
left join (select name, array_agg(version) as available_versions from pg_available_extension_versions() group by name) V on E.extname = V.name;

select T.oid as type_id, T.xmin as type_state_number, T.typname as type_name, T.typtype as type_sub_kind, T.typcategory as type_category,
  case when T.typtype in ('c','e') then null else pg_catalog.format_type(T.typbasetype, T.typtypmod) end as type_def
from pg_catalog.pg_type T left outer join pg_catalog.pg_class C on T.typrelid = C.oid
where T.typnamespace = :schema::oid and pg_catalog.age(T.xmin) <= coalesce(nullif(greatest(pg_catalog.age('3'::varchar::xid), -1), -1), 2147483647)
  and (T.typtype in ('d','e') or C.relkind = 'c'::"char" or (T.typtype = 'b' and (T.typelem = 0 OR T.typcategory <> 'A'))) order by 1;

select T.relkind as table_kind, T.relname as table_name, T.oid as table_id, T.xmin as table_state_number, false as table_with_oids,
  T.reltablespace as tablespace_id, T.reloptions as options, T.relpersistence as persistence,
  (select pg_catalog.array_agg(inhparent::bigint order by inhseqno)::varchar from pg_catalog.pg_inherits where T.oid = inhrelid) as ancestors,
  (select pg_catalog.array_agg(inhrelid::bigint order by inhrelid)::varchar from pg_catalog.pg_inherits where T.oid = inhparent) as successors,
  T.relispartition as is_partition, pg_catalog.pg_get_partkeydef(T.oid) as partition_key,
  pg_catalog.pg_get_expr(T.relpartbound, T.oid) as partition_expression, T.relam am_id, pg_catalog.pg_get_userbyid(T.relowner) as "owner"
from pg_catalog.pg_class T where relnamespace = :schema::oid and relkind in ('r','m','v','f','p')
  and pg_catalog.age(T.xmin) <= coalesce(nullif(greatest(pg_catalog.age('3'::varchar::xid), -1), -1), 2147483647)
order by table_kind, table_id;

with schema_procs as (select prorettype, proargtypes, proallargtypes from pg_catalog.pg_proc where pronamespace = :schema::oid),
  schema_opers as (select oprleft, oprright, oprresult from pg_catalog.pg_operator where oprnamespace = :schema::oid),
  schema_aggregates as (select A.aggtranstype, A.aggmtranstype from pg_catalog.pg_aggregate A
    join pg_catalog.pg_proc P on A.aggfnoid = P.oid where P.pronamespace = :schema::oid),
  schema_arg_types as (select prorettype as type_id from schema_procs
    union select distinct unnest(proargtypes) as type_id from schema_procs
    union select distinct unnest(proallargtypes) as type_id from schema_procs
    union select oprleft as type_id from schema_opers where oprleft is not null
    union select aggtranstype::oid as type_id from schema_aggregates)
select type_id, pg_catalog.format_type(type_id, null) as type_spec from schema_arg_types where type_id <> 0;

with languages as (select oid as lang_oid, lanname as lang from pg_catalog.pg_language),
  routines as (select proname as r_name, prolang as lang_oid, oid as r_id, xmin as r_state_number, proargnames as arg_names,
      proargmodes as arg_modes, proargtypes::int[] as in_arg_types, proallargtypes::int[] as all_arg_types,
      pg_catalog.pg_get_expr(proargdefaults, 0) as arg_defaults, prokind as kind, prorows as rows, proparallel as concurrency_kind
    from pg_catalog.pg_proc where pronamespace = :schema::oid and not (prokind = 'a'))
select * from routines natural join languages;

with T as (select distinct T.oid as table_id, T.relname as table_name from pg_catalog.pg_class T, pg_catalog.pg_attribute A
    where T.relnamespace = :schema::oid and T.relkind in ('r', 'm', 'v', 'f', 'p') and A.attrelid = T.oid
      and pg_catalog.age(A.xmin) <= coalesce(nullif(greatest(pg_catalog.age('3'::varchar::xid), -1), -1), 2147483647))
select T.table_id, C.attnum as column_position, C.attname as column_name, C.xmin as column_state_number, C.atttypmod as type_mod,
  C.attndims as dimensions_number, pg_catalog.format_type(C.atttypid, C.atttypmod) as type_spec, C.atttypid as type_id, C.attnotnull as mandatory,
  pg_catalog.pg_get_expr(D.adbin, T.table_id) as column_default_expression, not C.attislocal as column_is_inherited,
  C.attfdwoptions as options, C.attisdropped as column_is_dropped, C.attidentity as identity_kind, C.attgenerated as generated
from T join pg_catalog.pg_attribute C on T.table_id = C.attrelid left join pg_catalog.pg_attrdef D on (C.attrelid, C.attnum) = (D.adrelid, D.adnum)
where attnum > 0 order by table_id, attnum;

select tab.oid table_id, ind_stor.relname index_name, ind_stor.xmin state_number, ind_head.indnullsnotdistinct nulls_not_distinct,
  opcmethod as access_method_id
from pg_catalog.pg_class tab join pg_catalog.pg_index ind_head on ind_head.indrelid = tab.oid
join pg_catalog.pg_class ind_stor on tab.relnamespace = ind_stor.relnamespace and ind_stor.oid = ind_head.indexrelid
left join pg_catalog.pg_opclass on pg_opclass.oid = ANY(indclass) where tab.relnamespace = :schema::oid;

select D.objoid id, pg_catalog.translate(C.relkind, 'rmvpfS', 'rmvrfS')::char as kind, D.objsubid sub_id, D.description
from pg_catalog.pg_description D join pg_catalog.pg_class C on D.objoid = C.oid
where C.relnamespace = :schema::oid and C.relkind != 'c' and D.classoid = 'pg_catalog.pg_class'::regclass
union all select P.oid id, 'R'::char as kind, D.objsubid sub_id, D.description from pg_catalog.pg_description D
join pg_catalog.pg_proc P on P.oid = D.objoid where P.pronamespace = :schema::oid and D.classoid = 'pg_catalog.pg_proc'::regclass
union all select T.oid id, 'G'::char as kind, D.objsubid sub_id, D.description from pg_catalog.pg_description D
join pg_catalog.pg_trigger T on T.oid = D.objoid;

with system_languages as (select oid as lang from pg_catalog.pg_language where lanname in ('c','internal'))
select oid as id, pg_catalog.pg_get_function_arguments(oid) as arguments_def, pg_catalog.pg_get_function_result(oid) as result_def,
  pg_catalog.pg_get_function_sqlbody(oid) as sqlbody_def, prosrc as source_text
from pg_catalog.pg_proc where pronamespace = :schema::oid and prolang not in (select lang from system_languages) and prosrc is not null;

select T.oid as oid, relnamespace as schemaId, pg_catalog.translate(relkind, 'rmvpfS', 'rmvrfS') as kind, relname as name
from pg_catalog.pg_class T where relnamespace in (:schema) and relkind in ('r', 'm', 'v', 'p', 'f', 'S')
union all select oid, collnamespace, 'C' as kind, collname from pg_catalog.pg_collation where collnamespace in (:schema)
union all select oid, oprnamespace, 'O' as kind, oprname from pg_catalog.pg_operator where oprnamespace in (:schema)
union all select oid, pronamespace, case when prokind != 'a' then 'R' else 'a' end, proname from pg_catalog.pg_proc where pronamespace in (:schema);

select pronamespace as schemaId, oid as majorOid, case when prokind != 'a' then 'R' else 'a' end as kind,
  pg_catalog.generate_subscripts(proargnames, 1) as position, unnest(proargnames) as name
from pg_catalog.pg_proc where pronamespace in (:schema) and pg_catalog.array_length(proargnames, 1) > 0 order by schemaId, majorOid;

SELECT t.*, CTID FROM public.cpu t LIMIT 501;
