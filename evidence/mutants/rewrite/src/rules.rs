//! Walks through the functions of a file, and puts a switch at each place that has a mutant.

use syn::visit::{self, Visit};
use syn::{BinOp, Block, Expr, ExprBinary, ExprMethodCall, Lit, ReturnType, Signature, Stmt};

use crate::Mutant;
use crate::text::Text;

/// Functions that display, parse or forge data, check parameters, or state the fault model. They are no rules.
const NO_RULES: &[&str] = &[
    "can_block",
    "check",
    "drift_ppb",
    "sets",
    "sum",
    "tolerates",
    "deserialize",
    "epoch",
    "expecting",
    "fmt",
    "forge",
    "from_str",
    "json_schema",
    "label",
    "role",
    "serialize",
    "sketch",
];
/// Calls that report to observers. Without them the protocol does the same.
const REPORTS: &[&str] = &["note", "note_when_durable", "probe"];
/// Methods whose last argument is a closure that returns a condition.
const TAKE_CONDITIONS: &[&str] = &[
    "all",
    "any",
    "filter",
    "find",
    "is_none_or",
    "is_some_and",
    "position",
    "retain",
    "take_if",
    "take_while",
];

pub(crate) struct Rules<'a> {
    text: Text<'a>,
    /// Whether `return` has no result here.
    returns_nothing: bool,
}

impl<'a> Rules<'a> {
    pub(crate) fn new(text: Text<'a>) -> Self {
        Self { text, returns_nothing: false }
    }

    pub(crate) fn finish(self) -> (String, Vec<Mutant>) {
        self.text.finish()
    }

    fn function(&mut self, signature: &Signature, body: &Block) {
        let name = signature.ident.to_string();
        if NO_RULES.contains(&name.as_str()) || name.starts_with("visit_") {
            return;
        }
        let before = self.text.count();
        self.text.function = name;
        self.returns_nothing = matches!(signature.output, ReturnType::Default);
        self.block(body, self.returns_nothing);
        // A switch cannot be read at compile time.
        if let Some(word) = signature.constness.filter(|_| before < self.text.count()) {
            self.text.replace(&word, "");
        }
    }

    /// `is_unused` says, here and below, that nothing uses the value.
    fn block(&mut self, block: &Block, is_unused: bool) {
        for (place, statement) in block.stmts.iter().enumerate() {
            match statement {
                Stmt::Expr(expression, None) if place + 1 == block.stmts.len() => {
                    self.expression(expression, is_unused);
                }
                Stmt::Expr(expression, _) => self.expression(expression, true),
                Stmt::Local(local) => self.visit_local(local),
                Stmt::Item(_) | Stmt::Macro(_) => {}
            }
        }
    }

    fn expression(&mut self, expression: &Expr, is_unused: bool) {
        if is_report(expression) {
            return;
        }
        if is_unused && has_effect(expression) {
            let id = self.text.mutant(expression, "is left out");
            // A closure drops what the statement would have consumed.
            self.text.before(expression, format!("crate::switch::unless({id}, || {{ "));
            self.expression(expression, false);
            return self.text.after(expression, "; })");
        }
        match expression {
            Expr::If(choice) => self.choice(choice, is_unused),
            Expr::Match(choice) => self.arms(choice, is_unused),
            Expr::Block(inner) => self.block(&inner.block, is_unused),
            Expr::ForLoop(repeated) => {
                self.visit_expr(&repeated.expr);
                self.block(&repeated.body, true);
            }
            Expr::While(repeated) => {
                self.condition(&repeated.cond, &[false]);
                self.block(&repeated.body, true);
            }
            Expr::Return(syn::ExprReturn { expr: Some(result), .. }) => {
                self.expression(result, self.returns_nothing);
            }
            Expr::Closure(closure) => self.in_closure(|rules| rules.visit_expr(&closure.body)),
            Expr::Binary(binary) if decisive(binary.op).is_some() => {
                self.condition(expression, &[]);
            }
            Expr::Binary(binary) => self.binary(binary),
            Expr::MethodCall(call) => self.call(call),
            _ => visit::visit_expr(self, expression),
        }
    }

    fn choice(&mut self, choice: &syn::ExprIf, is_unused: bool) {
        let branch: Vec<&Stmt> = choice.then_branch.stmts.iter().filter(|s| !is_bug(s)).collect();
        let only_reports = branch.iter().all(|s| matches!(s, Stmt::Expr(e, _) if is_report(e)));
        if only_reports && choice.else_branch.is_none() {
            return;
        }
        // Skipping the only statement of a branch is a mutant already.
        let is_covered = choice.else_branch.is_none()
            && matches!(branch[..], [Stmt::Expr(only, _)] if has_effect(only));
        self.condition(&choice.cond, if is_covered { &[true] } else { &[true, false] });
        self.block(&choice.then_branch, is_unused);
        if let Some((_, otherwise)) = &choice.else_branch {
            self.expression(otherwise, is_unused);
        }
    }

    fn arms(&mut self, choice: &syn::ExprMatch, is_unused: bool) {
        self.visit_expr(&choice.expr);
        for arm in &choice.arms {
            if let Some((_, guard)) = &arm.guard {
                self.condition(guard, &[true, false]);
            }
            self.expression(&arm.body, is_unused);
        }
    }

    /// Makes a condition take each of `values`, and leaves out each of its operands.
    fn condition(&mut self, condition: &Expr, values: &[bool]) {
        match condition {
            Expr::Let(binding) => self.visit_expr(&binding.expr),
            Expr::Paren(inner) => self.condition(&inner.expr, values),
            Expr::MethodCall(call) if call.method == "buggify" => {}
            Expr::Binary(both) if let Some(decisive) = decisive(both.op) => {
                let whole = values.contains(&decisive) && !binds(condition);
                self.forced(condition, &[decisive][..usize::from(whole)], |rules| {
                    for side in [&both.left, &both.right] {
                        rules.condition(side, &[!decisive]);
                    }
                });
            }
            _ => self.forced(condition, values, |rules| rules.visit_expr(condition)),
        }
    }

    fn forced(&mut self, condition: &Expr, values: &[bool], inside: impl FnOnce(&mut Self)) {
        for value in values {
            let id = self.text.mutant(condition, &format!("is {value}"));
            self.text.before(condition, format!("crate::switch::instead({id}, {value}, "));
        }
        inside(self);
        self.text.after(condition, ")".repeat(values.len()));
    }

    fn binary(&mut self, binary: &ExprBinary) {
        let (left, right) = (&*binary.left, &*binary.right);
        let bound = match binary.op {
            BinOp::Lt(_) => Some(("lt", "<=")),
            BinOp::Le(_) => Some(("le", "<")),
            BinOp::Gt(_) => Some(("gt", ">=")),
            BinOp::Ge(_) => Some(("ge", ">")),
            _ => None,
        };
        // `0 <= count` is a condition that is always true.
        if let Some((compare, other)) = bound.filter(|_| !is_number(left, "0")) {
            let id = self.text.mutant(binary, &format!("has `{other}`"));
            self.text.before(left, format!("crate::switch::bound({id}, PartialOrd::{compare}, &("));
            self.visit_expr(left);
            self.text.replace(&binary.op, "), &(");
            self.visit_expr(right);
            return self.text.after(right, "))");
        }
        self.visit_expr(left);
        if matches!(binary.op, BinOp::Add(_) | BinOp::Sub(_)) && is_number(right, "1") {
            let id = self.text.mutant(binary, "has 0 for 1");
            self.text
                .replace(right, format!("(if crate::switch::is_on({id}) {{ 0 }} else {{ 1 }})"));
        }
        self.visit_expr(right);
    }

    fn call(&mut self, call: &ExprMethodCall) {
        let method = call.method.to_string();
        match (method.as_str(), call.args.last()) {
            ("min" | "max", Some(argument)) => {
                let other = if method == "min" { "max" } else { "min" };
                let id = self.text.mutant(call, &format!("has `{other}`"));
                self.text.before(call, format!("crate::switch::{method}({id}, "));
                self.visit_expr(&call.receiver);
                self.text.replace(&call.dot_token, ", ");
                self.text.replace(&call.method, "");
                self.visit_expr(argument);
                self.text.after(call, ")");
            }
            ("then" | "then_some", Some(argument)) => {
                self.condition(&call.receiver, &[true, false]);
                self.visit_expr(argument);
            }
            (name, Some(Expr::Closure(closure))) if TAKE_CONDITIONS.contains(&name) => {
                self.visit_expr(&call.receiver);
                self.in_closure(|rules| rules.condition(&closure.body, &[true, false]));
            }
            _ => visit::visit_expr_method_call(self, call),
        }
    }

    fn in_closure(&mut self, inside: impl FnOnce(&mut Self)) {
        let outer = std::mem::replace(&mut self.returns_nothing, false);
        inside(self);
        self.returns_nothing = outer;
    }
}

impl Visit<'_> for Rules<'_> {
    fn visit_item(&mut self, item: &syn::Item) {
        match item {
            syn::Item::Fn(function) => self.function(&function.sig, &function.block),
            syn::Item::Impl(functions) => {
                for item in &functions.items {
                    if let syn::ImplItem::Fn(function) = item {
                        self.function(&function.sig, &function.block);
                    }
                }
            }
            _ => {}
        }
    }

    fn visit_block(&mut self, block: &Block) {
        self.block(block, false);
    }

    fn visit_expr(&mut self, expression: &Expr) {
        self.expression(expression, false);
    }

    // An array's length must stay a constant.
    fn visit_type(&mut self, _: &syn::Type) {}
}

fn has_effect(expression: &Expr) -> bool {
    match expression {
        Expr::Assign(_) | Expr::Call(_) | Expr::MethodCall(_) => true,
        Expr::Binary(binary) => matches!(binary.op, BinOp::AddAssign(_) | BinOp::SubAssign(_)),
        _ => false,
    }
}

/// The value of one operand that decides the result of `&&` or `||`.
const fn decisive(operator: BinOp) -> Option<bool> {
    match operator {
        BinOp::And(_) => Some(false),
        BinOp::Or(_) => Some(true),
        _ => None,
    }
}

fn is_bug(statement: &Stmt) -> bool {
    matches!(statement, Stmt::Macro(call) if call.mac.path.is_ident("bug"))
}

fn is_report(expression: &Expr) -> bool {
    matches!(expression, Expr::MethodCall(call) if REPORTS.iter().any(|name| call.method == name))
}

/// Whether a condition contains `let`. It cannot be the argument of a function then.
fn binds(condition: &Expr) -> bool {
    match condition {
        Expr::Let(_) => true,
        Expr::Binary(both) => binds(&both.left) || binds(&both.right),
        _ => false,
    }
}

fn is_number(expression: &Expr, digits: &str) -> bool {
    matches!(expression, Expr::Lit(syn::ExprLit { lit: Lit::Int(number), .. }) if number.base10_digits() == digits)
}
