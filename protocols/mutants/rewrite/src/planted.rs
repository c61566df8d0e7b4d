//! Recognizes the code of planted bugs. It never runs in a correct protocol, so it has no mutants.

use std::collections::BTreeMap;

use syn::{Attribute, BinOp, Expr, ExprLit, Lit, Local, Meta, Pat, UnOp};

/// The variables of a function whose values depend only on planted bugs.
#[derive(Default)]
pub(crate) struct Planted(BTreeMap<String, bool>);

impl Planted {
    /// The value of a condition if no bug is planted, or `None` if it depends on the run.
    pub(crate) fn value(&self, condition: &Expr) -> Option<bool> {
        match condition {
            Expr::MethodCall(call) if call.method == "bug" => Some(false),
            Expr::Paren(inner) => self.value(&inner.expr),
            Expr::Unary(not) if matches!(not.op, UnOp::Not(_)) => self.value(&not.expr).map(|v| !v),
            Expr::Path(path) => self.0.get(&path.path.get_ident()?.to_string()).copied(),
            Expr::Binary(both) => {
                let decisive = decisive(both.op)?;
                match (self.value(&both.left), self.value(&both.right)) {
                    (left, right) if [left, right].contains(&Some(decisive)) => Some(decisive),
                    (left, right) => left.and(right),
                }
            }
            _ => None,
        }
    }

    /// Remembers `let name = condition;`.
    pub(crate) fn learn(&mut self, local: &Local) {
        let Pat::Ident(name) = &local.pat else { return };
        match local.init.as_ref().and_then(|init| self.value(&init.expr)) {
            Some(value) => self.0.insert(name.ident.to_string(), value),
            None => self.0.remove(&name.ident.to_string()),
        };
    }
}

/// The value of one operand that decides the result of `&&` or `||`.
pub(crate) const fn decisive(operator: BinOp) -> Option<bool> {
    match operator {
        BinOp::And(_) => Some(false),
        BinOp::Or(_) => Some(true),
        _ => None,
    }
}

/// Whether a function's doc comment begins with the id of a bug, as in `R16: ..`.
pub(crate) fn is_of_bug(attributes: &[Attribute]) -> bool {
    let Some(Meta::NameValue(doc)) = attributes.first().map(|first| &first.meta) else {
        return false;
    };
    let Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) = &doc.value else { return false };
    let text = text.value();
    let number = text.trim().strip_prefix(char::is_uppercase).and_then(|rest| rest.split_once(':'));
    number.is_some_and(|(digits, _)| digits.parse::<u32>().is_ok())
}
