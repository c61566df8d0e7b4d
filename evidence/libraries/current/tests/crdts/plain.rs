//! The bugs that the hunts find, without a simulator. Each test asserts the wrong result of version 7.3.2.

use crdts::map::{CmRDTValidation, Op};
use crdts::{CmRDT, CvRDT, DotRange, MVReg, Map, Orswot};

type Actor = char;
type Registers = Map<&'static str, MVReg<u8, Actor>, Actor>;
type Sets = Map<&'static str, Orswot<u8, Actor>, Actor>;
type RegistersOp = <Registers as CmRDT>::Op;
type SetsOp = <Sets as CmRDT>::Op;

fn write(map: &mut Registers, actor: Actor, key: &'static str, value: u8) -> RegistersOp {
    let context = map.get(&key).derive_add_ctx(actor);
    let operation = map.update(key, context, |register, context| register.write(value, context));
    map.apply(operation.clone());
    operation
}

fn add(map: &mut Sets, actor: Actor, key: &'static str, member: u8) -> SetsOp {
    let context = map.get(&key).derive_add_ctx(actor);
    let operation = map.update(key, context, |set, context| set.add(member, context));
    map.apply(operation.clone());
    operation
}

fn remove_member(map: &mut Sets, actor: Actor, key: &'static str, member: u8) -> SetsOp {
    let context = map.get(&key).derive_add_ctx(actor);
    let operation =
        map.update(key, context, |set, _| set.rm(member, set.contains(&member).derive_rm_ctx()));
    map.apply(operation.clone());
    operation
}

fn remove_key<V>(
    map: &mut Map<&'static str, V, Actor>,
    key: &'static str,
) -> Op<&'static str, V, Actor>
where
    V: crdts::map::Val<Actor> + std::fmt::Debug,
{
    let removal = || map.rm(key, map.get(&key).derive_rm_ctx());
    let (operation, copy) = (removal(), removal());
    map.apply(copy);
    operation
}

fn values(map: &Registers, key: &'static str) -> Vec<u8> {
    let mut values = map.get(&key).val.expect("the key is there").read().val;
    values.sort_unstable();
    values
}

fn members(map: &Sets, key: &'static str) -> Vec<u8> {
    let mut members = Vec::from_iter(map.get(&key).val.expect("the key is there").read().val);
    members.sort_unstable();
    members
}

/// The clock of a register's value counts writes to other keys too, and the clock of the removal does not.
#[test]
fn a_removed_value_of_a_register_stays_at_one_replica() {
    let mut a = Registers::new();
    let mut b = Registers::new();
    a.apply(write(&mut b, 'b', "other", 0));
    let from_a = [write(&mut a, 'a', "key", 1), remove_key(&mut a, "key")];
    let from_b = write(&mut b, 'b', "key", 2);

    a.apply(from_b);
    for operation in from_a {
        b.apply(operation);
    }

    assert_eq!(values(&a, "key"), [2]);
    // Right would be [2].
    assert_eq!(values(&b, "key"), [1, 2]);
}

/// The same clocks, without any removal: `c` lacks a write to another key, so its clock does not cover that of the old value.
#[test]
fn an_overwritten_value_of_a_register_stays() {
    let mut a = Registers::new();
    let mut b = Registers::new();
    let mut c = Registers::new();
    b.apply(write(&mut a, 'a', "other", 0));
    c.apply(write(&mut b, 'b', "key", 1));
    assert_eq!(values(&c, "key"), [1]);

    write(&mut c, 'c', "key", 2);

    // Right would be [2].
    assert_eq!(values(&c, "key"), [1, 2]);
}

/// `merge` cuts the writes to other keys out of a value's clock, so this no longer covers the clock of an older value.
#[test]
fn merging_an_old_state_restores_an_overwritten_value() {
    let mut a = Registers::new();
    write(&mut a, 'a', "other", 0);
    let mut b = a.clone();
    write(&mut b, 'b', "key", 1);
    let old = b.clone();
    write(&mut b, 'b', "key", 2);

    a.merge(b);
    assert_eq!(values(&a, "key"), [2]);
    a.merge(old);

    // Right would be [2].
    assert_eq!(values(&a, "key"), [1, 2]);
}

/// An entry keeps only the last edit of each actor, so `merge` cannot tell that an earlier one was removed.
#[test]
fn a_merge_restores_the_members_of_a_removed_key() {
    let mut a = Sets::new();
    let mut b = Sets::new();
    b.apply(add(&mut a, 'a', "key", 1));
    remove_key(&mut b, "key");
    let addition = add(&mut a, 'a', "key", 2);

    let mut by_operation = b.clone();
    by_operation.apply(addition);
    b.merge(a);

    assert_eq!(members(&by_operation, "key"), [2]);
    // Right would be [2].
    assert_eq!(members(&b, "key"), [1, 2]);
}

/// The same cause, with states alone.
#[test]
fn merging_is_not_associative() {
    let mut a = Sets::new();
    add(&mut a, 'a', "key", 1);
    let mut b = a.clone();
    remove_member(&mut b, 'b', "key", 1);
    let mut c = b.clone();
    remove_key(&mut c, "key");
    add(&mut a, 'a', "key", 2);

    let merged = |one: &Sets, other: &Sets| {
        let mut map = one.clone();
        map.merge(other.clone());
        map
    };

    assert_eq!(members(&merged(&merged(&a, &b), &c), "key"), [2]);
    // Right would be [2].
    assert_eq!(members(&merged(&a, &merged(&b, &c)), "key"), [1, 2]);
}

/// A set remembers a removal that comes before its addition. The map forgets this when it removes the key.
#[test]
fn removing_a_key_forgets_an_early_removal_of_a_member() {
    let mut a = Sets::new();
    let mut b = Sets::new();
    let mut c = Sets::new();
    let addition = add(&mut a, 'a', "key", 1);
    b.apply(addition.clone());
    c.apply(remove_member(&mut b, 'b', "key", 1));
    let removal = remove_key(&mut c, "key");

    b.apply(removal);
    c.apply(addition);

    assert_eq!(members(&b, "key"), [0; 0]);
    // Right would be no member.
    assert_eq!(members(&c, "key"), [1]);
}

/// This is issue 159 of the library. The actor's count is that of the whole map, but the entry is asked too.
#[test]
fn validation_refuses_the_first_write_to_a_second_key() {
    let mut a = Registers::new();
    let mut b = Registers::new();
    b.apply(write(&mut a, 'a', "key", 1));
    let second = write(&mut a, 'a', "other", 2);

    let missing = DotRange { actor: 'a', counter_range: 1..2 };
    // Right would be `Ok(())`.
    assert_eq!(b.validate_op(&second), Err(CmRDTValidation::SourceOrder(missing)));
}
