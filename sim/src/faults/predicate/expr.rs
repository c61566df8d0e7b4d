//! The tree of a condition.

use super::Who;
use crate::time::Duration;

/// A condition, or a value that a condition compares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expr {
    /// A constant.
    Literal(Literal),
    /// The value at the end of a path, if there is one.
    Path(Path),
    /// The number of elements or characters at the end of a path.
    Len(Path),
    /// True if its operand is not.
    Not(Box<Expr>),
    /// True if all operands are true. There are at least two.
    And(Vec<Expr>),
    /// True if any operand is true. There are at least two.
    Or(Vec<Expr>),
    /// Two values, compared.
    Compare(Box<Expr>, Comparison, Box<Expr>),
    /// Whether a value is one of several.
    In(Box<Expr>, Members),
    /// The first value, plus or minus at least one other. Saturates.
    Sum(Box<Expr>, Vec<(Sign, Expr)>),
    /// One value computed from all live nodes.
    Fold(Fold, Box<Expr>),
}

impl Expr {
    /// Whether `field` is the first step of some path in the expression.
    pub(super) fn starts_a_path_with(&self, field: &str) -> bool {
        let in_path =
            |path: &Path| matches!(path.steps.first(), Some(Step::Field(name)) if name == field);
        let in_part = |part: &Self| part.starts_a_path_with(field);
        match self {
            Self::Literal(_) => false,
            Self::Path(path) | Self::Len(path) => in_path(path),
            Self::Not(inner) | Self::Fold(_, inner) | Self::In(inner, Members::Listed(_)) => {
                in_part(inner)
            }
            Self::And(all) | Self::Or(all) => all.iter().any(in_part),
            Self::Compare(left, _, right) => in_part(left) || in_part(right),
            Self::In(value, Members::Of(path)) => in_part(value) || in_path(path),
            Self::Sum(first, rest) => in_part(first) || rest.iter().any(|(_, part)| in_part(part)),
        }
    }
}

/// How two values are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `~`: the text on the left contains the one on the right.
    Contains,
}

impl Comparison {
    /// How it is written.
    pub const fn symbol(self) -> &'static str {
        match self {
            Self::Equal => "=",
            Self::NotEqual => "!=",
            Self::Less => "<",
            Self::LessOrEqual => "<=",
            Self::Greater => ">",
            Self::GreaterOrEqual => ">=",
            Self::Contains => "~",
        }
    }
}

/// Whether a value is added or subtracted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// `+`
    Plus,
    /// `-`
    Minus,
}

/// How the values of all live nodes are combined into one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fold {
    /// The number of nodes for which the condition holds.
    Count,
    /// Whether the condition holds for at least one node.
    Any,
    /// Whether the condition holds for all nodes and there is at least one.
    All,
    /// The largest value.
    Max,
    /// The smallest value.
    Min,
}

impl Fold {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Count, Self::Any, Self::All, Self::Max, Self::Min];

    /// The name of the function.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Count => "count",
            Self::Any => "any",
            Self::All => "all",
            Self::Max => "max",
            Self::Min => "min",
        }
    }

    /// Whether its argument is a condition rather than a number.
    pub(super) const fn takes_condition(self) -> bool {
        matches!(self, Self::Count | Self::Any | Self::All)
    }
}

/// The set that `in` tests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Members {
    /// Constants: `in [2, 3]`.
    Listed(Vec<Literal>),
    /// The elements of a list or the keys of a map: `in votes`.
    Of(Path),
}

/// A constant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Literal {
    /// `None`.
    Null,
    /// A truth value.
    Bool(bool),
    /// An integer.
    Int(i128),
    /// A text, or a fraction or ballot as it is written.
    Text(String),
    /// The letter and number of an id, such as `n3`.
    Id(char, u64),
    /// A span of time.
    Duration(Duration),
}

/// A path to a value in the world or in an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    /// Its starting point.
    pub root: Root,
    /// The steps from there.
    pub steps: Vec<Step>,
}

/// The starting point of a path. A path that starts at a node and has no steps is the id of that node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Root {
    /// What the event carries: a message, note, timer, operation or output.
    Payload,
    /// The current node of the surrounding [`Fold`].
    Each,
    /// A node that is named; never [`Who::Client`].
    Node(Who),
    /// The sender.
    From,
    /// The receiver.
    To,
    /// The node at which the event happens.
    At,
    /// The client whose operation it is.
    Client,
    /// The name of the message, note, timer or operation.
    Name,
    /// The time since the start of the run.
    Time,
}

impl Root {
    /// Whether it is a node, which has a state.
    pub const fn is_node(&self) -> bool {
        match self {
            Self::Each | Self::Node(_) | Self::From | Self::To | Self::At => true,
            Self::Payload | Self::Client | Self::Name | Self::Time => false,
        }
    }
}

/// One step of a path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// A field, or the variant of this name. Always an identifier.
    Field(String),
    /// A position in a list, counted from 0 or backwards from -1, or a key of a map.
    Index(Literal),
}

/// A field that every node has, whatever its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NodeField {
    Role,
    Up,
    Id,
}

impl Path {
    /// The field common to all nodes that the path leads to, if it does.
    pub(super) fn node_field(&self) -> Option<NodeField> {
        let [Step::Field(name)] = &self.steps[..] else { return None };
        match name.as_str() {
            "role" if self.root.is_node() => Some(NodeField::Role),
            "up" if self.root.is_node() => Some(NodeField::Up),
            "id" if self.root.is_node() => Some(NodeField::Id),
            _ => None,
        }
    }

    /// The name, if the path is a bare word that means a field.
    pub(super) fn bare_word(&self) -> Option<&str> {
        match (&self.root, &self.steps[..]) {
            (Root::Payload | Root::Each, [Step::Field(name)]) => Some(name),
            (Root::Node(Who::Role(role)), []) => Some(role),
            _ => None,
        }
    }

    /// Whether the path can lead to a boolean.
    fn may_be_truth(&self) -> bool {
        match self.node_field() {
            Some(NodeField::Up) => true,
            Some(NodeField::Role | NodeField::Id) => false,
            None => !self.steps.is_empty() || self.root == Root::Payload,
        }
    }
}

impl Expr {
    /// Whether it is the role of a node.
    pub(super) fn is_role(&self) -> bool {
        matches!(self, Self::Path(path) if path.node_field() == Some(NodeField::Role))
    }

    /// Whether it can be true, rather than a number, a text or a node.
    pub(super) fn may_be_truth(&self) -> bool {
        match self {
            Self::Not(_) | Self::And(_) | Self::Or(_) | Self::Compare(..) | Self::In(..) => true,
            Self::Literal(literal) => matches!(literal, Literal::Bool(_)),
            Self::Path(path) => path.may_be_truth(),
            Self::Len(_) | Self::Sum(..) => false,
            Self::Fold(fold, _) => matches!(fold, Fold::Any | Fold::All),
        }
    }
}
